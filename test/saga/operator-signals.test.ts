import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import { defaultDataConverter, defaultPayloadConverter } from '@temporalio/common';
import { withOperatorSignals } from '../../src/saga/client/history.js';
import { pendingSteps } from '../../src/saga/common/index.js';
import type { Intervention, StepRecord } from '../../src/saga/common/index.js';
import { orderSaga } from '../../src/workflows/order-saga.js';

const ORDER_ID = `ORD-${'0'.repeat(32)}`;
const [PENDING] = pendingSteps(orderSaga, ORDER_ID, ['payment']) as [StepRecord];
const STUCK: StepRecord = { ...PENDING, state: 'done', compensationState: 'stuck' };
const ADA = { step: 'payment', who: 'ada', why: 'paid back by hand' };

const inputOf = (value: unknown) => ({ payloads: [defaultPayloadConverter.toPayload(value)] });
const signal = (signalName: string, value: unknown) => ({
  eventTime: { seconds: 1, nanos: 5_000_000 },
  workflowExecutionSignaledEventAttributes: { signalName, input: inputOf(value) },
});
const TASK = { workflowTaskCompletedEventAttributes: {} };
const REFUNDED = [
  {
    eventId: 7,
    activityTaskScheduledEventAttributes: { input: inputOf({ key: STUCK.compensationKey }) },
  },
  { eventId: 9, activityTaskCompletedEventAttributes: { scheduledEventId: 7 } },
];

const SHOWN_AS_STUCK = {
  activityTaskScheduledEventAttributes: { input: inputOf({ steps: [STUCK] }) },
};

/** What becomes of a stuck undo whose workflow was closed with this history. */
async function left(events: readonly object[], step = STUCK) {
  const client = {
    options: { loadedDataConverter: defaultDataConverter },
    connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
    workflow: { getHandle: () => ({ fetchHistory: () => Promise.resolve({ events }) }) },
  };
  const [after] = await withOperatorSignals(
    client as unknown as Client,
    'order-1',
    [step],
    'compensationState',
  );
  const { compensationState, interventions = [] } = after!;
  return [compensationState, ...interventions.map(({ action }) => action)];
}

describe('what operators said to a workflow that was closed', () => {
  it('holds, whether or not a task had heard it', async () => {
    assert.deepEqual(await left([signal('resolveUndo', ADA)]), ['resolved', 'resolve']);
    assert.deepEqual(await left([signal('resolveUndo', ADA), TASK]), ['resolved', 'resolve']);
    assert.deepEqual(await left([signal('retryUndo', ADA), TASK]), ['stuck', 'retry']);
  });

  it('is written down once', async () => {
    const known: Intervention = { action: 'retry', who: 'ada', why: ADA.why, at: '2026-01-01' };
    const step = { ...STUCK, interventions: [known] };

    assert.deepEqual(await left([signal('retryUndo', ADA)], step), ['stuck', 'retry']);
    assert.deepEqual(await left([signal('retryUndo', ADA), signal('retryUndo', ADA)], step), [
      'stuck',
      'retry',
      'retry',
    ]);
  });

  it('counts from when the undo was shown as stuck: the workflow has ignored what came before', async () => {
    assert.deepEqual(await left([signal('resolveUndo', ADA), SHOWN_AS_STUCK]), ['stuck']);
    assert.deepEqual(await left([SHOWN_AS_STUCK, signal('resolveUndo', ADA)]), [
      'resolved',
      'resolve',
    ]);
  });

  it('settles nothing where the undo got through', async () => {
    assert.deepEqual(await left([...REFUNDED, signal('resolveUndo', ADA)]), ['done', 'resolve']);
  });

  it('is of no account for another undo, for one that is not stuck, or where nothing was said', async () => {
    const done = { ...STUCK, compensationState: 'done' } as const;

    assert.deepEqual(await left([signal('resolveUndo', { ...ADA, step: 'inventory' })]), ['stuck']);
    assert.deepEqual(await left([signal('resolveUndo', ADA)], done), ['done']);
    assert.deepEqual(await left([signal('resolveUndo', null), signal('other', ADA)]), ['stuck']);
  });
});
