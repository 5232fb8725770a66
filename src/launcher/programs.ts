import { fileURLToPath } from 'node:url';
import type { ServedRole } from './launch-options.js';
import type { Program } from './server-process.js';

export const ROLE_SCRIPTS: Readonly<Record<ServedRole, string>> = {
  app: 'app',
  api: 'api/server',
  worker: 'worker/main',
  payment: 'services/payment/server',
  inventory: 'services/inventory/server',
};

/** They save memory at the cost of speed, which suits the services but not the API or the worker. */
const SMALL_HEAP = ['--max-semi-space-size=2', '--optimize-for-size'];

/** `.js` when built, `.ts` where the sources are run. */
const extension = import.meta.url.slice(-3);

/** The file of a program, given its path below `src` without the extension. */
export const scriptUrl = (name: string): URL => new URL(`../${name}${extension}`, import.meta.url);

/** What `node` runs for a role, with the options that this process was given. */
export function programOf(role: ServedRole): Program {
  const isService = role === 'payment' || role === 'inventory';
  return {
    script: fileURLToPath(scriptUrl(ROLE_SCRIPTS[role])),
    nodeOptions: role === 'app' ? [] : [...process.execArgv, ...(isService ? SMALL_HEAP : [])],
  };
}
