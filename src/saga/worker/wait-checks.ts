/** Checks waiting sagas outside their workflows, and wakes those that can go on. */
import pLimit from 'p-limit';
import { within } from '../../util/within.ts';
import type { SagaRuntime } from '../client/bound-saga.ts';
import type { MaintenanceOptions } from '../client/recovery/reconciler.ts';
import { findStep, isWaiting } from '../common/index.ts';
import type { OpenSaga } from '../postgres/store.ts';

export const WAIT_ROUND_SECONDS = 2;

const IN_FLIGHT = 10;

/**
 * Checks the waiting sagas that are due, as many as the rate allows in one round. A saga stays due for as long as its
 * row shows the wait, so a round that is interrupted loses nothing.
 */
export async function checkWaits<Input>(
  saga: SagaRuntime<Input>,
  { log = console, checkIn }: MaintenanceOptions = {},
): Promise<void> {
  const { definition, options } = saga;
  if (options.sweep === undefined) return;
  const { sweep, store, limits } = options;
  const { everySeconds = 45, maxPerSecond = 50 } = sweep;
  const errors: unknown[] = [];
  const rows = await store.takeWaiting(everySeconds, Math.ceil(maxPerSecond * WAIT_ROUND_SECONDS));
  await pLimit(IN_FLIGHT).map(rows, async (row) => {
    checkIn?.();
    const isPending = await check(row).catch(note);
    // An earlier wake may have met a bug. The reconciler only samples the waiting sagas, so it could miss that.
    if (isPending === false) await saga.recover(row, true).catch(note);
    // If the check cannot tell, the step's own call can.
    if (isPending !== true) await saga.wake(row.tenant, row.id).catch(note);
  });
  if (errors.length === 0) return;
  const fields = { saga: definition.workflow, failures: errors.length, error: errors[0] };
  log.warn('could not check or wake some waiting sagas', fields);

  function note(error: unknown): undefined {
    errors.push(error);
  }

  async function check({ tenant, id, input, steps }: OpenSaga<Input>): Promise<boolean> {
    const step = steps?.find(isWaiting)?.name ?? '';
    if (findStep(definition, step)?.wait?.ignoresSweep) return true;
    return within(limits.stepTimeoutMs, sweep.isPending({ tenant, id, input, step }));
  }
}
