import type { Client } from '@temporalio/client';
import type { Found } from '../temporal/runs.ts';

export const REQUEST_KINDS = [
  'new',
  'replayed',
  'in-progress',
  'resumed',
  'conflict',
  'engine-unavailable',
] as const;
export type RequestKind = (typeof REQUEST_KINDS)[number];

export interface StartHooks {
  /** A client on the connection of a worker in this process, which then gets the first task with the start. */
  readonly eagerClient?: (() => Client | undefined) | undefined;
  /** Whether a workflow belongs to another deployment. */
  isForeign?(found: Found): Promise<boolean>;
  /** Reports what each request found. */
  onRequest?(kind: RequestKind, resourceId: string | undefined): void;
  /** Wraps the write of the idempotency record, for example in a span. */
  aroundRecord?<T>(write: () => Promise<T>): Promise<T>;
}
