import assert from 'node:assert/strict';
import { ORDER, SOLD_OUT, WAIT } from '../../faults/orders.ts';
import { until } from '../../support/until.ts';
import { startReceiver, verify } from '../../webhooks/support.ts';
import type { Received } from '../../webhooks/support.ts';
import type { System } from './system.ts';

/** A separate tenant, so that no other order has an event. */
const token = 'other-token';
const EVENTS = ['order.confirmed', 'order.cancelled'];

export interface StagedWebhooks {
  /** Lets the receiver accept the events, and checks that they arrive with their ID, bytes and secret. */
  readonly assertDelivered: (system: System) => Promise<void>;
  readonly close: () => void;
}

/** Leaves two events undelivered: their receiver returns 503. Do it late, because the retry delay doubles. */
export async function stageWebhooks(released: System): Promise<StagedWebhooks> {
  let status = 503;
  const receiver = await startReceiver((response) => response.writeHead(status).end());
  const { received } = receiver;
  const endpoint = await released.send('/webhook-endpoints', {
    token,
    body: { url: receiver.url, events: EVENTS },
  });
  const orderIds: string[] = [];
  for (const body of [ORDER, SOLD_OUT]) {
    orderIds.push(String((await released.post(body, { token, headers: WAIT })).json['orderId']));
  }
  await until(() => bodiesById(received).size === orderIds.length);
  const rejected = bodiesById(received);

  return {
    close: () => receiver.close(),
    assertDelivered: async (system) => {
      const from = received.length;
      status = 204;

      for (const orderId of orderIds) {
        await until(async () => {
          const { json } = await system.get(`/orders/${orderId}/deliveries`, token);
          return (json['deliveries'] as { status: string }[])[0]?.status === 'succeeded';
        });
      }

      const accepted = received.slice(from);
      assert.deepEqual(bodiesById(accepted), rejected);
      const types = accepted.map((one) => verify(String(endpoint.json['secret']), one).type);
      assert.deepEqual(new Set(types), new Set(EVENTS));
    },
  };
}

const bodiesById = (requests: readonly Received[]): ReadonlyMap<string | undefined, string> =>
  new Map(requests.map(({ headers, body }) => [headers['webhook-id'], body]));
