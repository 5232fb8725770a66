import type { Client, WorkflowHandle } from '@temporalio/client';
import { defaultPayloadConverter } from '@temporalio/common';
import type { Payload } from '@temporalio/common';
import { callEngine, isDamaged } from '../api/idempotency/start-once.js';
import type { Intervention, StepRecord } from '../domain/order.js';
import { RESOLVE_UNDO, RETRY_UNDO } from '../domain/place-order.js';
import type { OperatorCommand } from '../domain/place-order.js';
import { isUnknownToTemporal } from '../platform/temporal/grpc-error.js';

type Event = NonNullable<Awaited<ReturnType<WorkflowHandle['fetchHistory']>>['events']>[number];

/** What is read of the input of an activity, or of a signal. */
type Input = Partial<OperatorCommand> & {
  readonly key?: string;
  readonly steps?: readonly StepRecord[];
};

const ACTIONS: ReadonlyMap<unknown, Intervention['action']> = new Map([
  [RETRY_UNDO, 'retry'],
  [RESOLVE_UNDO, 'resolve'],
]);

/**
 * The steps of an order as operators have left them, whose words its closed workflow could not write down any more:
 * what a person has settled by other means must not be undone once more.
 *
 * An attempt that was under way may still land: who settles an undo looks into the service's books before they pay.
 *
 * @param steps as the row has them.
 * @throws EngineUnavailable
 */
export async function withUnwrittenWords(
  client: Client,
  workflowId: string,
  steps: readonly StepRecord[],
): Promise<readonly StepRecord[]> {
  const events = await eventsOf(client, workflowId);
  const doneKeys = keysOfDone(events);
  return steps.map((step) => {
    // Nobody is asked about another one.
    if (step.compensationState !== 'stuck') return step;
    const known = step.interventions ?? [];
    const words = unknownTo(
      known,
      sinceStuck(events, step).flatMap((event) => wordIn(event, step) ?? []),
    );
    if (words.length === 0) return step;
    const isSettled = words.some(({ action }) => action === 'resolve');
    const settled = isSettled ? 'resolved' : 'stuck';
    const compensationState = doneKeys.has(step.compensationKey) ? 'done' : settled;
    return { ...step, compensationState, interventions: [...known, ...words] };
  });
}

/** None where Temporal has lost them. */
async function eventsOf(client: Client, workflowId: string): Promise<readonly Event[]> {
  const { events } = await callEngine(client, () =>
    client.workflow
      .getHandle(workflowId)
      .fetchHistory()
      .catch((error: unknown) => {
        if (isUnknownToTemporal(error) || isDamaged(error)) return { events: [] };
        throw error;
      }),
  );
  return events ?? [];
}

/** The keys of the activities that have ended well. */
function keysOfDone(events: readonly Event[]): ReadonlySet<unknown> {
  const keys = new Map(
    events.map(({ eventId, activityTaskScheduledEventAttributes: scheduled }) => [
      String(eventId),
      read(scheduled?.input).key,
    ]),
  );
  const done = events.flatMap((event) => event.activityTaskCompletedEventAttributes ?? []);
  return new Set(done.map(({ scheduledEventId }) => keys.get(String(scheduledEventId))));
}

/** A workflow ignores what it is told before its undo is stuck. All, where an older worker has shown that locally. */
function sinceStuck(events: readonly Event[], { name }: StepRecord): readonly Event[] {
  const shown = events.findIndex(({ activityTaskScheduledEventAttributes: scheduled }) =>
    read(scheduled?.input).steps?.some(
      (step) => step.name === name && step.compensationState === 'stuck',
    ),
  );
  return events.slice(shown + 1);
}

function wordIn(event: Event, { name }: StepRecord): Intervention | undefined {
  const { signalName, input } = event.workflowExecutionSignaledEventAttributes ?? {};
  const action = ACTIONS.get(signalName);
  const { step, who = '', why = '' } = read(input);
  if (action === undefined || step !== name) return undefined;
  const { seconds, nanos } = event.eventTime ?? {};
  const at = new Date(Number(seconds) * 1_000 + Math.floor(Number(nanos) / 1_000_000));
  return { action, who, why, at: at.toISOString() };
}

/** What was said and is not among what is known. Not by the time, which is that of the workflow there. */
function unknownTo(known: readonly Intervention[], said: readonly Intervention[]): Intervention[] {
  const unmatched = [...known];
  return said.filter(({ action, who, why }) => {
    const match = unmatched.findIndex(
      (word) => word.action === action && word.who === who && word.why === why,
    );
    if (match >= 0) unmatched.splice(match, 1);
    return match < 0;
  });
}

/** The members of an input. None where it can't be read: anybody may signal a workflow, with anything. */
function read(input: { readonly payloads?: Payload[] | null } | null | undefined): Input {
  const payload = input?.payloads?.[0];
  try {
    return (payload && defaultPayloadConverter.fromPayload<Input | null>(payload)) ?? {};
  } catch {
    return {};
  }
}
