import { freePort } from '../../src/platform/http/free-port.ts';
import { USER_PATH } from '../support/packages.ts';
import { startProcess } from '../support/process.ts';
import type { TestProcess } from '../support/process.ts';

/** Runs a command that starts the payment service, which listens without its database, and waits until it serves. */
export async function launchPayment(
  cwd: string,
  program: string,
  ...args: string[]
): Promise<TestProcess> {
  const port = String(await freePort());
  const env = {
    PATH: USER_PATH,
    PAYMENT_PORT: port,
    PAYMENT_DATABASE_URL: `postgres://127.0.0.1:${await freePort()}/none`,
  };
  const launcher = startProcess(program, args, { cwd, env });
  await launcher.prints('listening');
  // It logs that line before it installs its signal handlers.
  await (await fetch(`http://127.0.0.1:${port}/healthz`)).text();
  return launcher;
}
