/** The fake account's events: the list that the API serves, and their webhooks. */
import { createHmac } from 'node:crypto';
import { newId } from './ids.ts';

export interface WebhookTarget {
  readonly url: string;
  readonly secret: string;
  /** How often to send an event: 0 loses it, 2 repeats it. Default 1. */
  readonly copies?: (type: string) => number;
  /** Whether to send a thin event, which only names its object. Default: a snapshot event. */
  readonly isThin?: (type: string) => boolean;
}

export interface Subject {
  readonly id: string;
  readonly object: string;
}

export interface Event {
  readonly id: string;
  readonly object: 'event';
  readonly type: string;
  /** Seconds. */
  readonly created: number;
  readonly livemode: false;
  readonly data: { readonly object: Subject };
}

export function createEvents(now: () => number) {
  const events: Event[] = [];
  let target: WebhookTarget | undefined;

  return {
    /** Oldest first, whether or not their webhooks were lost. */
    all: events as readonly Event[],
    sendTo: (next: WebhookTarget | undefined): void => void (target = next),
    emit(type: string, subject: Subject): void {
      const [to, created] = [target, Math.floor(now() / 1000)];
      // Deferred, so that the event has the object as the request left it.
      queueMicrotask(() => {
        const data = { object: structuredClone(subject) };
        const event: Event = {
          id: newId('evt'),
          object: 'event',
          type,
          created,
          livemode: false,
          data,
        };
        events.push(event);
        if (to !== undefined) deliver(event, to);
      });
    },
  };
}

function deliver(event: Event, { url, secret, copies, isThin }: WebhookTarget): void {
  const body = JSON.stringify(isThin?.(event.type) === true ? thin(event) : event);
  const sentAt = Math.floor(Date.now() / 1000);
  const mac = createHmac('sha256', secret).update(`${sentAt}.${body}`).digest('hex');
  const headers = {
    'content-type': 'application/json; charset=utf-8',
    'stripe-signature': `t=${sentAt},v1=${mac}`,
  };
  for (let left = copies?.(event.type) ?? 1; left > 0; left -= 1) {
    fetch(url, { method: 'POST', headers, body })
      .then((response) => response.arrayBuffer())
      .catch(() => undefined);
  }
}

function thin({ id, type, created, data: { object: subject } }: Event): object {
  return {
    id,
    object: 'v2.core.event',
    type: `v1.${type}`,
    created: new Date(created * 1000).toISOString(),
    livemode: false,
    related_object: {
      id: subject.id,
      type: subject.object,
      url: `/v1/${subject.object}s/${subject.id}`,
    },
  };
}
