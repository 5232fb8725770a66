import type { Client } from '@temporalio/client';
import { inSpan } from '../../platform/tracing/tracing.js';
import type { Answer, Claims, ClaimState, Companion, Intent } from './claims.js';
import { EngineUnavailable, lookUp, startOnce } from './start-once.js';
import type { Found, LookUp, Memo, Start, Started } from './start-once.js';

/** What an intent creates and how: all that the entry has to know about it. */
export interface Operation {
  readonly companion: Companion;
  readonly mintId: () => string;
  /**
   * The workflow that a resource needs; undefined where its end was decided before, so that it is in need of repair.
   * @param isNew false for a claim that another request took: its stored request is the one to be started.
   */
  readonly startOf: (
    resourceId: string,
    isNew: boolean,
  ) => Promise<Omit<Start, 'memo' | 'workflowId'> | undefined>;
  /** Saves the answer of a workflow whose claim does not hold it; called after the claim names its resource. */
  readonly saveResult: (memo: Memo, result: unknown) => Promise<void>;
  /** How long the request waits for its end; a start that waits for a worker must not take longer. */
  readonly patienceMs?: number;
}

/** What has become of an intent. */
export type Entered =
  /** The saved answer, made by an earlier request. */
  | { readonly kind: 'answered'; readonly answer: Answer }
  /**
   * Started by this very request, or by the reconciler, which was faster. Without a run ID a repeated request was
   * faster, and is answered as the first one.
   */
  | { readonly kind: 'started'; readonly runId: string | undefined; readonly resourceId: string }
  | { readonly kind: 'running'; readonly resourceId: string }
  /** The workflow ended without saying how: its resource is in need of repair. */
  | { readonly kind: 'abandoned'; readonly resourceId: string }
  | { readonly kind: 'other-body' }
  /** Claimed, and perhaps started; to be repeated with the same key. */
  | { readonly kind: 'engine-unavailable'; readonly resourceId: string; readonly cause: unknown };

/**
 * Gives the client that hands a workflow to a worker of this process with its start; undefined where there is none, or
 * no place.
 */
export type EagerClient = (workflowId: string, patienceMs?: number) => Promise<Client | undefined>;

/** What a request with a key met, for who counts: nothing, an answer, a running workflow, one to be driven on, … */
export const CLAIM_KINDS = [
  'new',
  'replayed',
  'in-progress',
  'driven-on',
  'conflict',
  'engine-unavailable',
] as const;
export type ClaimKind = (typeof CLAIM_KINDS)[number];

export interface EntryDependencies {
  readonly claims: Claims;
  readonly client: Client;
  readonly eagerClient?: EagerClient | undefined;
  /** Told what each intent met. */
  readonly count?: (kind: ClaimKind) => void;
}

export type Entry = ReturnType<typeof createEntry>;

/**
 * The way from a keyed request to one workflow, for any operation: a claim, then a start that Temporal
 * refuses to do twice. Every request drives a claim on that it finds unfinished, so a crash anywhere in
 * between heals with the next one.
 */
export function createEntry({ claims, client, eagerClient, count }: EntryDependencies) {
  return { enter };

  /** Claims the key of an intent and sees to it that its workflow is started, once. */
  async function enter(intent: Intent, operation: Operation): Promise<Entered> {
    const claim = await inSpan('claim the key', {}, () =>
      claims.take(intent, operation.mintId(), operation.companion, (resourceId) =>
        isForgotten(intent, resourceId),
      ),
    );
    const entered = await settle(intent, operation, claim);
    count?.(kindOf(claim, entered));
    return entered;
  }

  /**
   * Whether Temporal remembers no workflow of a key for this resource: one for another came later, and the row is that
   * of a backup. Where it can't tell, the key keeps its answer.
   */
  async function isForgotten({ workflowId }: Intent, resourceId: string): Promise<boolean> {
    try {
      const found = await lookUp(client, workflowId);
      return found.kind === 'unknown' || found.memo.resourceId !== resourceId;
    } catch (error) {
      if (error instanceof EngineUnavailable) return false;
      throw error;
    }
  }

  async function settle(intent: Intent, operation: Operation, claim: ClaimState): Promise<Entered> {
    switch (claim.kind) {
      case 'answered':
        return claim;
      case 'other-body':
        return claim.finished ? claim : appeal(intent, operation);
      case 'new':
      case 'unfinished':
        return drive(intent, operation, claim);
    }
  }

  function drive(
    intent: Intent,
    operation: Operation,
    { kind, resourceId }: Extract<ClaimState, { kind: 'new' | 'unfinished' }>,
  ): Promise<Entered> {
    return orUnavailable(resourceId, async () => {
      // A claim found unfinished is most likely running: a look is cheaper than a start that is refused.
      const seen: LookUp =
        kind === 'new' ? { kind: 'unknown' } : await lookUp(client, intent.workflowId);
      const met = seen.kind === 'unknown' ? await start(intent, operation, kind, resourceId) : seen;
      if (!('memo' in met)) return { ...met, resourceId };
      const { memo, runId } = met;
      // Its own order: this client has heard of none that is still running, nor of its answer.
      if (kind === 'new' && memo.resourceId === resourceId) {
        return { kind: 'started', runId: memo.isRepeated ? undefined : runId, resourceId };
      }
      return follow(intent, operation, met, resourceId);
    });
  }

  async function start(
    intent: Intent,
    operation: Operation,
    kind: 'new' | 'unfinished',
    resourceId: string,
  ): Promise<Started | { readonly kind: 'abandoned' } | Found> {
    const { tenant, scope, keyDigest, requestHash, workflowId } = intent;
    const workflow = await operation.startOf(resourceId, kind === 'new');
    if (workflow === undefined) return { kind: 'abandoned' };
    const claimed = { tenant, scope, keyDigest, requestHash, resourceId };
    const memo = kind === 'new' ? claimed : { ...claimed, isRepeated: true };
    const eager = await eagerClient?.(workflowId, operation.patienceMs);
    return startOnce(client, { ...workflow, workflowId, memo }, eager);
  }

  /** Takes the word of a workflow that was there before: its memo outranks the claim's row. */
  async function follow(
    intent: Intent,
    operation: Operation,
    found: Found,
    claimedId?: string,
  ): Promise<Entered> {
    const { resourceId, requestHash } = found.memo;
    if (requestHash !== intent.requestHash) {
      // The row was lost and this request took the key of another: it leaves nothing behind.
      await claims.release(intent, resourceId, operation.companion);
      return { kind: 'other-body' };
    }
    if (resourceId !== claimedId) {
      await claims.adopt(intent, resourceId, operation.companion, found.kind === 'completed');
    }
    if (found.kind === 'running') return { kind: 'running', resourceId };
    if (found.kind === 'closed-without-result') return { kind: 'abandoned', resourceId };
    const saved = await claims.find(intent);
    if (saved?.kind === 'answered') return saved;
    await operation.saveResult(found.memo, found.result);
    const answered = await claims.find(intent);
    return answered?.kind === 'answered' ? answered : { kind: 'abandoned', resourceId };
  }

  /**
   * An unfinished row of another body may itself be the wrong one: where the workflow's memo agrees with
   * this request, the row is turned to it. Where Temporal can't tell, the row holds.
   */
  async function appeal(intent: Intent, operation: Operation): Promise<Entered> {
    try {
      const found = await lookUp(client, intent.workflowId);
      if (found.kind !== 'unknown' && found.memo.requestHash === intent.requestHash) {
        return await follow(intent, operation, found);
      }
    } catch (error) {
      if (!(error instanceof EngineUnavailable)) throw error;
    }
    return { kind: 'other-body' };
  }

  async function orUnavailable(resourceId: string, act: () => Promise<Entered>): Promise<Entered> {
    try {
      return await act();
    } catch (cause) {
      if (!(cause instanceof EngineUnavailable)) throw cause;
      return { kind: 'engine-unavailable', resourceId, cause };
    }
  }
}

/** What an intent met, for who counts. A claim is new also where Temporal could not be told of it. */
function kindOf(claim: ClaimState, entered: Entered): ClaimKind {
  if (claim.kind === 'answered') return 'replayed';
  switch (entered.kind) {
    case 'other-body':
      return 'conflict';
    case 'running':
      return 'in-progress';
    case 'started':
      return claim.kind === 'new' ? 'new' : 'driven-on';
    case 'engine-unavailable':
      return claim.kind === 'new' ? 'new' : 'engine-unavailable';
    case 'answered':
    case 'abandoned':
      return 'driven-on';
  }
}
