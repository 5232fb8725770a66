import { send } from '../test/support/send.ts';
import type { Sending, Sent } from '../test/support/send.ts';
import type { Invoke, Recorder } from './journal.ts';

export type SendRecorded = (
  invoke: Omit<Invoke, 'type' | 'id'>,
  url: string,
  sending: Sending,
) => Promise<Sent>;

/** Sends requests, and writes each to the journal with its response. */
export function createSender(recorder: Recorder): SendRecorded {
  return async (invoke, url, sending) => {
    const id = recorder.nextId();
    recorder.record({ type: 'invoke', id, ...invoke });
    const sent = await send(url, sending);
    if (sent.kind === 'ok') {
      const { status, headers, body } = sent.wire;
      recorder.record({ type: 'ok', id, status, headers: pickHeaders(headers), body });
    } else recorder.record({ type: sent.kind, id, why: sent.why });
    return sent;
  };
}

const KEPT_HEADERS = [
  'content-type',
  'location',
  'retry-after',
  'idempotent-replayed',
  'preference-applied',
];

function pickHeaders(headers: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    KEPT_HEADERS.flatMap((name) => {
      const value = headers[name];
      return value === undefined ? [] : [[name, value]];
    }),
  );
}
