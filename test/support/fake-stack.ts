/** Process: the launcher as `npm start` runs it, with real Postgres and Temporal but fake app processes. */
import { join } from 'node:path';
import { launch } from '../../src/launcher/launcher.ts';
import { stopOnSignal } from '../../src/launcher/process/stop-on-signal.ts';

const PORT_VARIABLES = {
  app: 'PORT',
  api: 'PORT',
  worker: 'WORKER_PORT',
  payment: 'PAYMENT_PORT',
  inventory: 'INVENTORY_PORT',
} as const;

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

process.exit(
  await launch({
    env: process.env,
    programOf: (name) => ({
      script: join(import.meta.dirname, 'fake-process.js'),
      nodeOptions: [],
      args: [PORT_VARIABLES[name]],
    }),
    say,
    signal: stopOnSignal(say),
  }),
);
