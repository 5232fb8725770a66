import type { Environment } from '../platform/config/config.ts';
import type { Program } from './process/server-process.ts';
import type { ProcessName } from './stack-file.ts';

export interface LaunchOptions {
  readonly env: Environment;
  /** The program of each process. Tests replace it. */
  readonly programOf: (name: AppProcess) => Program;
  readonly say: (line: string) => void;
  /** This signal is aborted when the stack is to stop. */
  readonly signal: AbortSignal;
  /** More dynamic configuration for the embedded Temporal server, each as `name=value`. */
  readonly temporalConfig?: readonly string[];
  readonly onReady?: (restart: Restart) => void;
}

/** Stops those of these processes that the stack has. Their supervisors then start them again at once. */
export type Restart = (names: readonly ProcessName[]) => Promise<void>;

/** One of the app's processes. `app` is the API and the worker in one process. */
export type AppProcess = 'app' | Exclude<ProcessName, 'temporal' | 'postgres'>;
