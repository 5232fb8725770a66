import { fileURLToPath } from 'node:url';
import type { ServedRole } from './launch-options.js';
import type { Program } from './role-server.js';

const SCRIPTS: Readonly<Record<ServedRole, string>> = {
  app: '../../app/main',
  api: '../../api/server',
  worker: '../../worker/main',
  payment: '../../services/payment/server',
  inventory: '../../services/inventory/server',
};

/** `.js` when built, `.ts` where the sources are run. */
const extension = import.meta.url.slice(-3);

/** The file of a program, named from this folder and without its extension. */
const scriptPath = (name: string): string =>
  fileURLToPath(new URL(`${name}${extension}`, import.meta.url));

/** What `node` runs for a role, with the options that this process was given. */
export function programOf(role: ServedRole): Program {
  return {
    script: scriptPath(SCRIPTS[role]),
    // They spare memory at the cost of speed, which is what the busiest process has no time for.
    nodeOptions: role === 'app' ? [] : process.execArgv,
  };
}
