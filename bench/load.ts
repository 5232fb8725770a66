import { Agent, request } from 'node:http';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { fetchOk } from './services.ts';

/** One request of a scenario, and its expected status. */
export interface OrderRequest {
  readonly key: string;
  readonly body: string;
  readonly status: number;
  /** How long Order Saga may wait for the outcome before it returns 202. Default: 60. */
  readonly waitSeconds?: number;
  /** Whether it needs 3-D Secure, which its customer approves at once. */
  readonly isApproved?: true;
}

export interface Target {
  readonly url: string;
  readonly token: string;
}

export interface OrderResponse {
  readonly status: number;
  readonly replayed: boolean;
  readonly body: string;
}

export interface LoadResult {
  readonly seconds: number;
  /** The latency of each response, in order of arrival. */
  readonly milliseconds: readonly number[];
  readonly responses: readonly OrderResponse[];
  /** The request of each response. */
  readonly orderRequests: readonly OrderRequest[];
  /** How many requests got a 202 before their final response, other than for 3-D Secure. */
  readonly accepted: number;
}

export interface LoadOptions {
  readonly inFlight: number;
  /** How long new requests are sent. Requests in flight are then awaited. */
  readonly seconds: number;
  /** Stops early after this many requests. */
  readonly maxRequests?: number;
  readonly next: () => OrderRequest;
  readonly signal: AbortSignal;
}

const ORDER = JSON.stringify({ userId: 'bench', amount: 1000 });
const SOLD_OUT = JSON.stringify({
  userId: 'bench',
  amount: 1000,
  items: [{ sku: 'SOLD-OUT', quantity: 1 }],
});

const PENDING = JSON.stringify({
  userId: 'bench',
  amount: 1000,
  paymentMethod: 'pm_requires_action',
});

export const anOrder = (): OrderRequest => ({ key: randomUUID(), body: ORDER, status: 201 });
export const aFailingOrder = (): OrderRequest => ({
  key: randomUUID(),
  body: SOLD_OUT,
  status: 422,
});
export const anApprovedOrder = (): OrderRequest => ({
  ...anOrder(),
  body: PENDING,
  isApproved: true,
});
export const aPendingOrder = (): OrderRequest => ({
  key: randomUUID(),
  body: PENDING,
  status: 202,
  waitSeconds: 0,
});

/** Decides when the clients start and stop. */
export interface Pace {
  /** The clients start one by one over this time. */
  readonly staggerMs?: number;
  /** Called before each request. */
  readonly shouldContinue: () => boolean;
  readonly onResponse?: (client: number, milliseconds: number) => void;
}

/** Keeps requests in flight for a fixed time or number. Ramp-up and drain are part of the result. */
export function drive(target: Target, options: LoadOptions): Promise<LoadResult> {
  let left = options.maxRequests ?? Infinity;
  let until: number | undefined;
  return runClients(target, options, {
    shouldContinue: () => {
      until ??= performance.now() + options.seconds * 1_000;
      left -= 1;
      return left >= 0 && performance.now() < until;
    },
  });
}

/**
 * Runs clients that each send their next request when they have the final response to the last one.
 *
 * @throws Error at the first response with an unexpected status.
 */
export async function runClients(
  target: Target,
  { inFlight, next, signal }: Pick<LoadOptions, 'inFlight' | 'next' | 'signal'>,
  { staggerMs = 0, shouldContinue, onResponse }: Pace,
): Promise<LoadResult> {
  const agent = new Agent({ keepAlive: true, maxSockets: inFlight });
  const milliseconds: number[] = [];
  const responses: OrderResponse[] = [];
  const orderRequests: OrderRequest[] = [];
  let accepted = 0;
  let isOver = false;
  const end = (): void => {
    isOver = true;
    agent.destroy();
  };
  const client = async (index: number): Promise<void> => {
    if (staggerMs > 0) await sleep((staggerMs * index) / inFlight);
    while (!isOver && shouldContinue()) {
      const orderRequest = next();
      const sentAt = performance.now();
      let response = await post(target, agent, orderRequest);
      if (orderRequest.isApproved)
        response = await approve(response, () => post(target, agent, orderRequest), signal);
      if (response.status === 202) {
        // The order is still running: it counts when it ends, with its whole time.
        const { replayed } = response;
        accepted += 1;
        while (response.status === 202)
          response = { ...(await post(target, agent, orderRequest)), replayed };
      }
      const elapsed = performance.now() - sentAt;
      if (response.status !== orderRequest.status) {
        throw new Error(
          `returned ${response.status} instead of ${orderRequest.status}: ${response.body}`,
        );
      }
      milliseconds.push(elapsed);
      responses.push(response);
      orderRequests.push(orderRequest);
      onResponse?.(index, elapsed);
    }
  };
  signal.throwIfAborted();
  signal.addEventListener('abort', end);
  try {
    await openConnections(target, agent, inFlight);
    const begun = performance.now();
    await Promise.all(Array.from({ length: inFlight }, (_, index) => client(index)));
    signal.throwIfAborted();
    return {
      seconds: (performance.now() - begun) / 1_000,
      milliseconds,
      responses,
      orderRequests,
      accepted,
    };
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    signal.removeEventListener('abort', end);
    end();
  }
}

/** A repeated request does not wait while a payment is pending. */
const PENDING_POLL_MS = 250;

/** Acts as the customer on the demo's approval page. @returns the order's final response. */
async function approve(
  first: OrderResponse,
  repeat: () => Promise<OrderResponse>,
  signal: AbortSignal,
): Promise<OrderResponse> {
  let response = first;
  let isApproved = false;
  while (response.status === 202) {
    const { nextAction } = JSON.parse(response.body) as { nextAction?: { url: string } | null };
    if (nextAction && !isApproved) {
      const body = new URLSearchParams({ result: 'approve' });
      await fetchOk(nextAction.url, { method: 'POST', body });
      isApproved = true;
    } else await sleep(PENDING_POLL_MS, undefined, { signal });
    response = await repeat();
  }
  return response;
}

/**
 * Connects before the measurement. A busy Node process accepts connections slowly, which would
 * distort the latencies.
 */
async function openConnections({ url }: Target, agent: Agent, count: number): Promise<void> {
  const open = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const asking = request(`${url}/readyz`, { agent }, (response) => {
        response.resume().on('end', resolve).on('error', reject);
      });
      asking.on('error', reject);
      asking.end();
    });
  await Promise.all(Array.from({ length: count }, open));
}

/** Uses Node's own client, which takes the least CPU away from the system under test. */
export function post(
  { url, token }: Target,
  agent: Agent,
  orderRequest: OrderRequest,
): Promise<OrderResponse> {
  return new Promise((resolve, reject) => {
    const sending = request(
      `${url}/orders`,
      {
        agent,
        method: 'POST',
        headers: {
          authorization: `Bearer ${token}`,
          'content-type': 'application/json',
          'content-length': Buffer.byteLength(orderRequest.body),
          'idempotency-key': orderRequest.key,
          // Otherwise Order Saga returns 202 after ten seconds, while the peers wait indefinitely.
          prefer: `wait=${orderRequest.waitSeconds ?? 60}`,
        },
      },
      (response) => {
        let body = '';
        response.setEncoding('utf8');
        response.on('data', (chunk: string) => (body += chunk));
        response.on('error', reject);
        response.on('end', () =>
          resolve({
            status: response.statusCode ?? 0,
            replayed: response.headers['idempotent-replayed'] === 'true',
            body,
          }),
        );
      },
    );
    sending.on('error', reject);
    sending.end(orderRequest.body);
  });
}

/**
 * V8 is still optimizing after 400 orders, in every system. A stock dev server reaches the time
 * limit first.
 */
export const WARM_UP = { inFlight: 16, seconds: 30, maxRequests: 1_500, next: anOrder };

/** Latency and throughput. */
export interface Speed {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly perSecond: number;
}

export const speedOf = ({
  milliseconds,
  seconds,
}: Pick<LoadResult, 'milliseconds' | 'seconds'>): Speed => ({
  p50Ms: percentile(milliseconds, 0.5),
  p99Ms: percentile(milliseconds, 0.99),
  perSecond: milliseconds.length / seconds,
});

export const formatSpeed = ({ p50Ms, p99Ms, perSecond }: Speed): string =>
  `p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, ${perSecond.toFixed(1)}/s`;

/** Formats each figure of `one` divided by the same figure of `other`. */
export const ratios = <T extends object>(one: T, other: T): string =>
  Object.entries(one)
    .map(([name, value]) => `${name} × ${(value / Number(other[name as keyof T])).toFixed(2)}`)
    .join(', ');

/** @param part the quantile, from 0 to 1. */
export function percentile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? NaN;
}
