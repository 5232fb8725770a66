/** A process that runs one server with its data on a small tmpfs, in its own mount namespace. */
import { createInterface } from 'node:readline';
import { execute } from '../support/process.ts';
import { databaseServer, FAST, temporalServer } from './servers.ts';
import type { DatabaseServer, Server } from './servers.ts';
import type { Reply } from './small-disk.ts';

const [kind, folder = '', megabytes = ''] = process.argv.slice(2);

await execute('mount', [...['-t', 'tmpfs', '-o', `size=${megabytes}m,mode=711`, 'tmpfs', folder]]);
const server: Server & Partial<DatabaseServer> =
  kind === 'temporal' ? await temporalServer(folder) : await databaseServer(folder, 'payment');

reply();
for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'start') await server.start();
  else if (line.startsWith('SIG')) await server.end(line as NodeJS.Signals);
  reply();
}
// The parent process has closed stdin.
await server.end(kind === 'temporal' ? 'SIGTERM' : FAST);
process.exit(0);

function reply(): void {
  const state: Reply = {
    port: server.port,
    data: server.data(),
    pid: server.pid(),
    running: server.running(),
    ...(server.url === undefined ? {} : { url: server.url() }),
  };
  process.stdout.write(`${JSON.stringify(state)}\n`);
}
