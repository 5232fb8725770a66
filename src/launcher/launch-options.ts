import type { Environment } from '../platform/config.js';
import type { Program } from './process/server-process.js';
import type { ProcessName } from './stack-file.js';

export interface LaunchOptions {
  readonly env: Environment;
  /** The program of each process. Tests replace it. */
  readonly programOf: (name: AppProcess) => Program;
  readonly say: (line: string) => void;
  /** Aborted when the stack is to stop. */
  readonly signal: AbortSignal;
}

/** One of the app's processes. `app` is the API and the worker in one process. */
export type AppProcess = 'app' | Exclude<ProcessName, 'temporal' | 'postgres'>;
