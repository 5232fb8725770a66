import { createHash } from 'node:crypto';
import { Webhook } from 'standardwebhooks';
import { MONEY_KEPT, orderIdOf, OVERPAID } from './checks/facts.ts';
import { FINAL_EVENT, nameOf } from './checks/webhooks.ts';
import type { Clients } from './clients.ts';
import { ask } from '../test/support/send.ts';
import type { OrderDocument, Recorder, RefundDocument } from './journal.ts';
import { serveOnLoopback } from '../test/support/local-server.ts';
import { TENANTS } from './plan.ts';
import type { Product } from './product.ts';
import { createRandom } from '../test/support/random.ts';
import { tryUntil } from '../test/support/until.ts';

const FAILURE_RATE = 0.1;

/** Per event. A third failure would delay the next attempt by 20 s. */
const MAX_FAILURES = 2;

/** A delivery whose worker died waits for a timeout of 30 s. */
const TIMEOUT_MS = 120_000;

interface EventBody {
  readonly type: string;
  readonly data: Pick<RefundDocument, 'orderId' | 'status' | 'amount' | 'steps'> &
    Partial<Pick<OrderDocument, 'attention' | 'dispute'>> & { readonly refundId?: string };
}

export interface Receiver {
  /** From now on it accepts every request. */
  readonly heal: () => void;
  /** Waits for the final event of every order and refund that a client knows. The checker names those that are missing. */
  readonly untilDelivered: (clients: Clients) => Promise<void>;
  /** Whether it has accepted the event with this name. */
  readonly has: (name: string) => boolean;
  readonly close: () => Promise<void>;
}

/** Registers a webhook endpoint for each tenant, and writes every request to them to the journal. Some requests fail. */
export async function openReceiver(
  product: Product,
  recorder: Recorder,
  seed: string,
): Promise<Receiver> {
  const random = createRandom(seed, 'receiver');
  const verifiers = new Map<string, Webhook>();
  const failures = new Map<string, number>();
  const delivered = new Set<string>();
  const accepted = new Set<string>();
  let failureRate = FAILURE_RATE;

  const server = await serveOnLoopback(({ url = '', headers }, body, response) => {
    const tenant = url.slice(1);
    const eventId = String(headers['webhook-id']);
    const { type: eventType, data } = JSON.parse(body) as EventBody;
    const { orderId, refundId: subject = orderId, status, amount } = data;
    const topic = topicOf(eventType, data);
    const failed = failures.get(eventId) ?? 0;
    const isAccepted = failed >= MAX_FAILURES || !random.chance(failureRate);
    recorder.record({
      type: 'webhook',
      tenant,
      eventId,
      eventType,
      orderId,
      subject,
      status,
      amount,
      isAccepted,
      topic,
      bodyDigest: createHash('sha256').update(body).digest('hex').slice(0, 16),
      isVerified: isVerified(verifiers.get(tenant), body, headers as Record<string, string>),
    });
    if (isAccepted) accepted.add(nameOf({ eventType, subject, topic }));
    if (!isAccepted) failures.set(eventId, failed + 1);
    else if (FINAL_EVENT.test(eventType)) delivered.add(subject);
    if (isAccepted) response.writeHead(204).end();
    else if (random.chance(0.3)) response.destroy();
    else response.writeHead(random.pick([400, 429, 500, 503])).end();
  });

  for (const tenant of TENANTS) {
    const endpoint = await ask<{ secret: string }>(`${product.apis[0]}/webhook-endpoints`, {
      method: 'POST',
      headers: { authorization: `Bearer ${product.tokenOf(tenant)}` },
      body: JSON.stringify({ url: `${server.url}/${tenant}` }),
    });
    if (endpoint === undefined) throw new Error('A webhook endpoint could not be registered.');
    verifiers.set(tenant, new Webhook(endpoint.secret));
  }

  return {
    heal: () => void (failureRate = 0),
    untilDelivered: async ({ orders, refunds }) => {
      const subjects = [
        ...orders.flatMap(({ final }) => (final && orderIdOf(final)) ?? []),
        ...[...refunds.keys.values()].flat().flatMap(({ refundId }) => refundId ?? []),
      ];
      await tryUntil(() => subjects.every((subject) => delivered.has(subject)), TIMEOUT_MS, 200);
    },
    has: (name) => accepted.has(name),
    close: server.close,
  };
}

function topicOf(
  eventType: string,
  { attention, dispute, steps }: EventBody['data'],
): string | undefined {
  if (eventType === 'order.disputed') return dispute?.status;
  if (eventType === 'refund.needs_attention')
    return steps.find(({ state }) => state === 'stuck')?.name;
  return eventType === 'order.needs_attention'
    ? attention?.find((one) => one === MONEY_KEPT || one === OVERPAID)
    : undefined;
}

function isVerified(
  verifier: Webhook | undefined,
  body: string,
  headers: Record<string, string>,
): boolean {
  try {
    return verifier?.verify(body, headers) !== undefined;
  } catch {
    return false;
  }
}
