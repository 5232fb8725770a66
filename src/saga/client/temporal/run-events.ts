/** Turns a run's history into the few kinds of event that say something about a saga. */
import type { Client } from '@temporalio/client';
import type { Payload } from '@temporalio/common';
import { decodePayload, eventsOf, localActivityOf, timeOf } from './history.ts';
import type { HistoryEvent } from './history.ts';

/** A payload is decoded only on demand, because a history also has those of the user's own activities and signals. */
export type Decode = () => Promise<unknown>;

/** `id` is that of the event that scheduled the activity. */
export type RunEvent =
  /** Temporal no longer has the history. */
  | { readonly kind: 'lost' }
  | { readonly kind: 'started'; readonly sagaId: Decode | undefined; readonly input: Decode }
  | { readonly kind: 'task completed' }
  | { readonly kind: 'signal'; readonly name: string; readonly input: Decode; readonly at: Date }
  | {
      readonly kind: 'scheduled';
      readonly id: string;
      readonly type: string;
      readonly input: Decode;
    }
  | { readonly kind: 'retried'; readonly id: string }
  | { readonly kind: 'completed'; readonly id: string; readonly result: Decode; readonly at: Date }
  | { readonly kind: 'failed'; readonly id: string; readonly failure: Failure }
  | {
      readonly kind: 'local';
      readonly type: string;
      readonly result: Decode;
      readonly failure: Failure | undefined;
    };

export interface Failure {
  readonly type: string;
  readonly isFinal: boolean;
  /** The first of the activity's own details. The library puts its own before them. */
  readonly details: Decode;
}

export async function* runEventsOf(
  client: Client,
  workflowId: string,
  runId: string,
): AsyncGenerator<RunEvent> {
  /** By the ID of the event that scheduled the activity. */
  const activityIds = new Map<string, string>();
  for await (const event of eventsOf(client, workflowId, runId)) {
    if (event === undefined) {
      yield { kind: 'lost' };
      return;
    }
    const known = workflowEventOf(event) ?? activityEventOf(event) ?? localEventOf(event);
    if (known) yield known;
  }

  function decoder(payload: Payload | undefined, activityId?: string, isLocal = false): Decode {
    return () => decodePayload(client, workflowId, payload, activityId, isLocal);
  }

  function workflowEventOf(event: HistoryEvent): RunEvent | undefined {
    const started = event.workflowExecutionStartedEventAttributes;
    if (started) {
      const memo = started.memo?.fields?.['resourceId'];
      const input = decoder(started.input?.payloads?.[0]);
      return { kind: 'started', sagaId: memo && decoder(memo), input };
    }
    const signal = event.workflowExecutionSignaledEventAttributes;
    if (signal) {
      const input = decoder(signal.input?.payloads?.[0]);
      return { kind: 'signal', name: signal.signalName ?? '', input, at: timeOf(event) };
    }
    return event.workflowTaskCompletedEventAttributes ? { kind: 'task completed' } : undefined;
  }

  function activityEventOf(event: HistoryEvent): RunEvent | undefined {
    const scheduled = event.activityTaskScheduledEventAttributes;
    if (scheduled) {
      const id = String(event.eventId);
      activityIds.set(id, scheduled.activityId ?? '');
      const input = decoder(scheduled.input?.payloads?.[0], activityIds.get(id));
      return { kind: 'scheduled', id, type: scheduled.activityType?.name ?? '', input };
    }
    const started = event.activityTaskStartedEventAttributes;
    if ((started?.attempt ?? 1) > 1)
      return { kind: 'retried', id: String(started?.scheduledEventId) };
    const completed = event.activityTaskCompletedEventAttributes;
    if (completed) {
      const id = String(completed.scheduledEventId);
      const result = decoder(completed.result?.payloads?.[0], activityIds.get(id));
      return { kind: 'completed', id, result, at: timeOf(event) };
    }
    const failed = event.activityTaskFailedEventAttributes;
    if (!failed) return undefined;
    const id = String(failed.scheduledEventId);
    const { type, nonRetryable, details } = failed.failure?.applicationFailureInfo ?? {};
    const failure = {
      type: type ?? '',
      isFinal: nonRetryable === true,
      details: decoder(details?.payloads?.[1], activityIds.get(id)),
    };
    return { kind: 'failed', id, failure };
  }

  function localEventOf(event: HistoryEvent): RunEvent | undefined {
    const activity = localActivityOf(event);
    if (activity === undefined) return undefined;
    const { details: marker, failure } = event.markerRecordedEventAttributes ?? {};
    const thrown = failure?.applicationFailureInfo ?? failure?.cause?.applicationFailureInfo;
    return {
      kind: 'local',
      type: activity.type,
      result: decoder(marker?.['result']?.payloads?.[0], activity.id, true),
      failure: failure
        ? {
            type: thrown?.type ?? '',
            isFinal: thrown?.nonRetryable === true,
            details: decoder(thrown?.details?.payloads?.[1], activity.id, true),
          }
        : undefined,
    };
  }
}
