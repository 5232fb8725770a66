import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from './cleanup.ts';
import { createTimeSkippingEnvironment } from './time-skipping-server.ts';

/** It also exits if the process that started it has crashed. */
const forwarderTo = (port: string): string => `#!/usr/bin/env node
const { connect, createServer } = require('node:net');
const { pipeline } = require('node:stream');
const server = () => connect({ port: ${port}, host: '127.0.0.1', noDelay: true });
createServer({ noDelay: true }, (client) => pipeline(client, server(), client, () => {}))
  .listen(Number(process.argv[2]), '127.0.0.1');
const parent = process.ppid;
setInterval(() => process.ppid === parent || process.exit(), 500);
`;

/**
 * Lends a fresh time-skipping server to another process, as an executable for `createTimeSkipping`.
 * The executable forwards to a server that runs already, because the SDK waits only five seconds for a start.
 */
export async function withTestServer<T>(use: (executable: string) => Promise<T>): Promise<T> {
  const environment = await createTimeSkippingEnvironment();
  const folder = temporaryFolder('forwarder');
  try {
    const path = join(folder, 'test-server.cjs');
    await writeFile(path, forwarderTo(environment.address.split(':').at(-1)!), { mode: 0o700 });
    return await use(path);
  } finally {
    await Promise.all([environment.teardown(), rm(folder, { recursive: true })]);
  }
}
