import type { Environment } from '../platform/config.js';
import type { Program } from './server-process.js';
import type { RoleName } from './stack-file.js';

export interface LaunchOptions {
  readonly env: Environment;
  /** What a role runs; replaced in tests. */
  readonly programOf: (role: ServedRole) => Program;
  readonly say: (line: string) => void;
  /** Aborted when the stack is to stop. */
  readonly signal: AbortSignal;
}

/** A program of ours; `app` is API and worker in one process. */
export type ServedRole = 'app' | Exclude<RoleName, 'temporal' | 'postgres'>;
