import type { Environment } from '../platform/config.js';
import type { Program } from './server-process.js';
import type { RoleName } from './stack-file.js';

export interface LaunchOptions {
  readonly env: Environment;
  /** The program of each process. Tests replace it. */
  readonly programOf: (name: ServedRole) => Program;
  readonly say: (line: string) => void;
  /** Aborted when the stack is to stop. */
  readonly signal: AbortSignal;
}

/** One of the app's processes. `app` is the API and the worker in one process. */
export type ServedRole = 'app' | Exclude<RoleName, 'temporal' | 'postgres'>;
