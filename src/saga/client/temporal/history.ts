/** Reads workflow histories with the client's data converter. A payload that cannot be decoded is an error. */
import type { Client, WorkflowHandle } from '@temporalio/client';
import type { Payload, SerializationContext } from '@temporalio/common';
import { callEngine } from './calls.ts';
import { isUnknownToTemporal } from './errors.ts';

/**
 * The page size counts batches of events, of which one may hold a saga's whole input. A page must arrive within a
 * call's timeout.
 */
const PAGE_SIZE = 20;

export type HistoryEvent = NonNullable<
  Awaited<ReturnType<WorkflowHandle['fetchHistory']>>['events']
>[number];

/** @param activityId the ID of the activity whose payload this is. */
export async function decodePayload(
  client: Client,
  workflowId: string,
  payload: Payload | undefined,
  activityId?: string,
  isLocal = false,
): Promise<unknown> {
  const { namespace, loadedDataConverter } = client.options;
  const context: SerializationContext =
    activityId === undefined
      ? { type: 'workflow', namespace, workflowId }
      : { type: 'activity', namespace, workflowId, activityId, isLocal };
  let decoded = payload;
  for (const codec of loadedDataConverter.payloadCodecs.toReversed()) {
    decoded &&= (await codec.decode([decoded], context))[0];
  }
  return decoded && loadedDataConverter.payloadConverter.fromPayload<unknown>(decoded, context);
}

export async function startOf(
  client: Client,
  workflowId: string,
  runId: string,
): Promise<{ readonly input: unknown; readonly at: Date }> {
  const { history } = await callEngine(client, () =>
    client.workflowService.getWorkflowExecutionHistory({
      namespace: client.options.namespace,
      execution: { workflowId, runId },
      maximumPageSize: 1,
    }),
  );
  const [event = {}] = history?.events ?? [];
  const { input } = event.workflowExecutionStartedEventAttributes ?? {};
  if (input?.payloads?.[0] === undefined) throw new Error(`${workflowId} has no input.`);
  return { input: await decodePayload(client, workflowId, input.payloads[0]), at: timeOf(event) };
}

export const inputOf = async (
  client: Client,
  workflowId: string,
  runId: string,
): Promise<unknown> => (await startOf(client, workflowId, runId)).input;

/** A run's events, page by page. The last one is undefined if Temporal no longer has the run. */
export async function* eventsOf(
  client: Client,
  workflowId: string,
  runId: string,
): AsyncGenerator<HistoryEvent | undefined> {
  const request = { namespace: client.options.namespace, execution: { workflowId, runId } };
  let nextPageToken: Uint8Array = new Uint8Array();
  do {
    const page = await callEngine(client, () =>
      client.workflowService.getWorkflowExecutionHistory({
        ...request,
        maximumPageSize: PAGE_SIZE,
        nextPageToken,
      }),
    ).catch((error: unknown) => {
      if (!isUnknownToTemporal((error as Error).cause)) throw error;
    });
    yield* page === undefined ? [undefined] : (page.history?.events ?? []);
    nextPageToken = page?.nextPageToken ?? new Uint8Array();
  } while (nextPageToken.length > 0);
}

export const timeOf = ({ eventTime }: HistoryEvent): Date =>
  new Date(Number(eventTime?.seconds ?? 0) * 1_000 + (eventTime?.nanos ?? 0) / 1e6);

/**
 * The local activity whose result an event records. The SDK writes these fields as plain JSON, past the data converter.
 *
 * @returns undefined for any other event.
 */
export function localActivityOf(
  event: HistoryEvent,
): { readonly id: string; readonly type: string } | undefined {
  const { markerName, details } = event.markerRecordedEventAttributes ?? {};
  const data = details?.['data']?.payloads?.[0]?.data;
  if (markerName !== 'core_local_activity' || !data) return undefined;
  try {
    const fields = JSON.parse(Buffer.from(data).toString()) as Record<string, unknown>;
    const { activity_id: id, activity_type: type } = fields;
    return typeof id === 'string' && typeof type === 'string' ? { id, type } : undefined;
  } catch {
    // A marker only adds details, so one in an unknown format must not hold up a repair.
    return undefined;
  }
}
