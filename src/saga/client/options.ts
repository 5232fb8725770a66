import type { Client } from '@temporalio/client';
import type { Limits, SagaInstance, SagaOutcome, SagaRef, SagaStart } from '../common/index.js';
import type { SagaStore, StoredResponse } from '../postgres/index.js';
import type { StartHooks } from './idempotent-start.js';

export interface SagaOptions<Input> extends StartHooks {
  readonly client: Client;
  readonly store: SagaStore<Input>;
  readonly taskQueue: string;
  readonly limits: Limits;
  /** The workflow ID is this prefix and a digest of tenant, route and key. */
  readonly workflowIdPrefix: string;
  mintId(): string;
  /** The final response. It must be pure: whoever ends the saga, also a repair, stores the same bytes. */
  response(outcome: SagaOutcome, saga: Omit<SagaRef, 'tenant'>): StoredResponse;
  /** The body of a 202, and the headers that tell the client where and when to look again. */
  pending(
    saga: Omit<SagaRef, 'tenant'>,
  ): Pick<StoredResponse, 'headers'> & { readonly body: object };
  /** One line and some Markdown for the Web UI. */
  describe?(input: Input): { readonly staticSummary: string; readonly staticDetails: string };
  readonly legacy?: LegacyWorkflows<Input>;
}

/** Lets sagas run on older workflow code under the same workflow types. Their rows have no plan. */
export interface LegacyWorkflows<Input> {
  /** The steps that the older code runs. */
  readonly plan: readonly string[];
  /** Whether new sagas must still use it, because older workers may be running. */
  isRequired(): Promise<boolean>;
  encode(start: SagaStart<Input>, isRepair: boolean): unknown;
  /** @returns undefined if this is not a legacy input. */
  decode(input: unknown, workflowId: string): SagaInstance<Input> | undefined;
}
