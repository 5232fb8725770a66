import { afterCommitId, findStep } from '../common/index.js';
import type { Committed, SagaDefinition } from '../common/index.js';
import { bindAfterCommit } from './after-commit.js';
import type { AnyInput, BoundSaga, BoundWorkflow, SagaRuntime } from './bound-saga.js';
import { sagaOptionsOf } from './options.js';
import type { SagaOptions, WithDefaults } from './options.js';
import { createRuntime } from './runtime.js';
import { createSubmit } from './start/submit.js';
import { createViews } from './views.js';

/**
 * Connects a saga's definition to Temporal, Postgres and its HTTP responses. The API and the worker both need one.
 *
 * @example
 * const trips = bindSaga(tripSaga, { client, pool, taskQueue: 'trips' });
 * const trip = await trips.read(tenant, id);
 */
export function bindSaga<Input, Result = unknown>(
  definition: SagaDefinition<Input> & { readonly result?: Result },
  given: WithDefaults<SagaOptions<NoInfer<Input>, NoInfer<Result>>>,
): BoundSaga<Input, Result> {
  const options = sagaOptionsOf<Input>(definition, given);
  const afterCommit = bindAfterCommit<Input>(definition, options);
  const runtime = createRuntime<Input>(definition, options, afterCommit?.insert);
  const after = afterCommit?.runtime;

  /** A confirmed saga has no stuck call of its own, so the action is for the work after its commit. */
  const signalOperator: typeof runtime.signalOperator = async (saga, action, command) => {
    if (after === undefined) return runtime.signalOperator(saga, action, command);
    const isAfter =
      command.step === undefined
        ? (await options.store.read(saga.tenant, saga.id))?.decision === 'keep'
        : findStep(after.definition, command.step) !== undefined;
    return isAfter
      ? after.signalOperator({ tenant: saga.tenant, id: afterCommitId(saga.id) }, action, command)
      : runtime.signalOperator(saga, action, command);
  };

  return {
    ...runtime,
    ...createSubmit<Input>(runtime),
    ...createViews<Input, Result>(runtime, after),
    signalOperator,
    afterCommit,
  };
}

/** A saga, and the one that follows its commit. */
export const withAfterCommit = <Saga extends object>(
  saga: Saga & Partial<Pick<BoundSaga, 'afterCommit'>>,
): (typeof saga | SagaRuntime<Committed<AnyInput>>)[] =>
  saga.afterCommit === undefined ? [saga] : [saga, saga.afterCommit.runtime];

/** Tells a saga from a plain workflow of `bindWorkflow`, which has no steps to compensate and no rows to restore. */
export const isSaga = (bound: SagaRuntime | BoundWorkflow): bound is SagaRuntime =>
  'restoreRows' in bound;
