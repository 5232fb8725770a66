/* global process */
import { createServer } from 'node:http';

/**
 * Process: stands in for a server in the launcher's tests. Its argument names the variable with its port. It responds
 * with 200, prints each signal, and drains on SIGTERM.
 */
const [, , portVariable] = process.argv;
const server = createServer((_request, response) => response.end('ok'));
if (portVariable !== 'none') server.listen(Number(process.env[portVariable]), '127.0.0.1');
else server.listen(0, '127.0.0.1');

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    process.stdout.write(`got ${signal}\n`);
    if (signal === 'SIGTERM')
      server.close(() => process.stdout.write('drained\n', () => process.exit(0)));
    server.closeAllConnections();
  });
}
