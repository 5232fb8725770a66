/**
 * A fake of Stripe's HTTP API on loopback, written from Stripe's documentation. It imports nothing of the product.
 *
 * ```ts
 * const stripe = await startFakeStripe({ randomFaults: { seed: 1, rate: 0.05 } });
 * // PAYMENT_PROVIDER=stripe STRIPE_API_URL=stripe.url STRIPE_SECRET_KEY=stripe.secretKey
 * stripe.sendWebhooksTo({ url: `${api}/stripe/webhook`, secret: 'whsec_test' });
 * stripe.fail('confirm', 'lost-response');              // the next confirm; see FAULTS
 * stripe.account.settle(stripe.intentOf(orderId).id, true); // the customer approves 3-D Secure
 * stripe.moneyOf(orderId);                              // { charges: 1, charged: 1000, refunded: 0, held: 0, open: 0 }
 * await stripe.close();
 * ```
 *
 * | Payment method                                            | Result                                           |
 * | --------------------------------------------------------- | ------------------------------------------------ |
 * | pm_card_visa, pm_ok                                       | pays                                             |
 * | pm_card_visa_chargeDeclined[InsufficientFunds], pm_declined | declined                                       |
 * | pm_card_authenticationRequired, pm_requires_action        | `requires_action` until `account.settle`         |
 * | pm_processing                                             | `processing` until `account.settle`; no cancel   |
 * | pm_slow_capture                                           | its capture is `processing` until `account.settle` |
 * | pm_alipay                                                 | `alipay_handle_redirect` until `account.settle`  |
 * | the result of `account.createMethod()`                    | pays, and can be confirmed only once             |
 * | pm_usBankAccount_success                                  | the same, if the intent allows that type         |
 * | pm_card_createDispute[Inquiry]                            | pays, and is disputed at once                    |
 * | pm_card_pendingRefund                                     | refunds are pending until `account.settleRefund` |
 * | pm_card_refundFail                                        | refunds succeed, and fail `refundFailsAfterMs` later |
 *
 * A form POST of `result=approve` or `result=decline` to a redirect action's URL also settles 3-D Secure.
 *
 * | To produce                       | Call                                                                    |
 * | -------------------------------- | ----------------------------------------------------------------------- |
 * | a refund from the Dashboard      | `account.refund({payment_intent, amount})`                              |
 * | a refund that fails later        | `account.settleRefund(refundId, 'failed', reason?)`                     |
 * | refunds that wait for funds      | `account.setBalance(false)`                                             |
 * | a dispute, or its next status    | `account.dispute(intentId, status?, {amount?, reason?})`                |
 * | a payment that succeeds late     | pm_processing, and later `account.settle(intentId, true)`               |
 * | an expired hold                  | `account.cancel(intentId, 'automatic')`                                 |
 * | a fault of the shop's account    | `account.setFault('testmode_charges_only')`                             |
 * | a paused account                 | `account.setFault(PAUSED)`                                              |
 * | a restricted key                 | `deny('refund', 'list-disputes', 'list-events')`                        |
 * | lost, repeated or thin webhooks  | `sendWebhooksTo({url, secret, copies, isThin})`                         |
 * | expired idempotency keys         | `expireKeys()`                                                          |
 * | other programs' payments         | `addForeignPayments(count, overMs)`                                     |
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, createAccount } from './account.ts';
import type { Intent, Params, Refund } from './account.ts';
import { createEvents } from './events.ts';
import type { Subject } from './events.ts';
import { createFaults, READS } from './faults.ts';
import type { Fault, Operation, RandomFaults } from './faults.ts';
import { newId } from './ids.ts';
import { routeOf } from './routes.ts';
import type { Route } from './routes.ts';

export interface FakeStripeOptions {
  /** Whether its keys look like live ones. */
  readonly isLive?: boolean;
  readonly randomFaults?: RandomFaults;
  /** How long a request holds its idempotency key before it takes effect. */
  readonly latencyMs?: number;
  /** How much longer a page of PaymentIntents takes. */
  readonly listLatencyMs?: number;
  /** Stripe's is about 50. Default 1. */
  readonly minimumAmount?: number;
  /** Default 200. */
  readonly refundFailsAfterMs?: number;
}

export interface RequestRecord {
  readonly operation: Operation;
  readonly path: string;
  readonly key: string | undefined;
  readonly params: Params;
  readonly fault: Fault | undefined;
}

interface Reply {
  readonly status: number;
  readonly body: string;
  readonly isReplay?: boolean;
}

export type FakeStripe = Awaited<ReturnType<typeof startFakeStripe>>;

const KEY_LIFETIME_MS = 24 * 3_600_000;
const SERVER_ERROR = new ApiError(500, 'An unknown error occurred.', { type: 'api_error' });
const RATE_LIMIT = new ApiError(429, 'Too many requests.', { code: 'rate_limit' });
const NOT_PERMITTED = new ApiError(
  403,
  'The provided key does not have the required permissions for this endpoint.',
);
const KEY_IN_USE = new ApiError(409, 'The key is in use.', { code: 'idempotency_key_in_use' });
export const KEY_REUSED = new ApiError(400, 'The key was used with other parameters.', {
  type: 'idempotency_error',
});

export async function startFakeStripe(options: FakeStripeOptions = {}) {
  const { latencyMs = 0, listLatencyMs = 0, minimumAmount = 1, refundFailsAfterMs = 200 } = options;
  const newKey = (): string => newId(options.isLive === true ? 'sk_live' : 'sk_test');
  const secretKey = newKey();
  const secretKeys = [secretKey];
  const faults = createFaults(options.randomFaults);
  const keys = new Map<string, { request: string; at: number; reply?: Reply }>();
  const requests: RequestRecord[] = [];
  const late: (() => Promise<unknown>)[] = [];
  const gates: { operation: Operation; pass: () => Promise<void> }[] = [];
  const rejections = new Map<
    Operation,
    { error: ApiError; appliesTo: (path: string) => boolean }
  >();
  let denied: readonly Operation[] = [];
  let skewMs = 0;
  const now = (): number => Date.now() + skewMs;
  const actionUrl = (id: string): string => `${url}/authenticate/${id}`;
  const events = createEvents(now);
  const account = createAccount({ now, actionUrl, emit, minimumAmount });

  const server = createServer((request, response) => {
    void respond(request)
      .catch(replyOf)
      .then((reply) => {
        if (reply === undefined) return void response.destroy();
        response.writeHead(reply.status, {
          'content-type': 'application/json',
          'request-id': newId('req'),
          ...(reply.isReplay === true && { 'idempotent-replayed': 'true' }),
        });
        response.end(reply.body);
      });
  });
  server.keepAliveTimeout = 120_000;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  /** @returns undefined to cut the connection. */
  async function respond(request: IncomingMessage): Promise<Reply | undefined> {
    const { method = 'GET', headers } = request;
    const { pathname: path, search } = new URL(request.url ?? '/', url);
    const form = method === 'GET' ? search : await text(request);
    const params = Object.fromEntries(new URLSearchParams(form));
    if (path.startsWith('/authenticate/') && method === 'POST') {
      const isSettled = account.settle(path.split('/')[2]!, params['result'] === 'approve');
      return { status: isSettled ? 200 : 409, body: '{}' };
    }
    if (!secretKeys.some((one) => headers.authorization === `Bearer ${one}`)) {
      throw new ApiError(401, `Invalid API Key provided: ${headers.authorization?.slice(7) ?? ''}`);
    }
    const route = routeOf({ account, events: events.all }, method, path, params);
    const key = method === 'POST' ? (headers['idempotency-key'] as string | undefined) : undefined;
    if (key !== undefined && key.length > 255) throw new ApiError(400, 'The key is too long.');
    const { fault, isRandom } = faults.take(route.operation, params['payment_intent']) ?? {};
    requests.push({ operation: route.operation, path, key, params, fault });
    const isChargeRead = params['expand[0]'] === 'data.latest_charge';
    if (denied.includes(route.operation) || (isChargeRead && denied.includes('retrieve-charge'))) {
      throw NOT_PERMITTED;
    }
    const rejection = rejections.get(route.operation);
    if (rejection?.appliesTo(path)) throw rejection.error;
    const run = (): Promise<Reply> => runOnce(route, key, `${path}?${form}`, fault);
    if (fault === 'rate-limit') throw RATE_LIMIT;
    if (fault === 'key-in-use') throw KEY_IN_USE;
    if (fault === 'lost-response') await run().catch(replyOf);
    if (fault === 'late' && isRandom === true) void sleep(50).then(run).catch(replyOf);
    if (fault === 'late' && isRandom === false) late.push(run);
    return fault === 'late' || fault?.startsWith('lost') === true ? undefined : run();
  }

  async function runOnce(
    route: Route,
    key = newId('none'),
    request: string,
    fault: Fault | undefined,
  ): Promise<Reply> {
    const known = keys.get(key);
    if (known !== undefined && now() - known.at < KEY_LIFETIME_MS) {
      if (known.request !== request) throw KEY_REUSED;
      if (known.reply === undefined) throw KEY_IN_USE;
      return { ...known.reply, isReplay: true };
    }
    keys.set(key, { request, at: now() });
    const gate = gates.findIndex(({ operation }) => operation === route.operation);
    if (gate >= 0) await gates.splice(gate, 1)[0]!.pass();
    if (latencyMs > 0) await sleep(latencyMs);
    if (listLatencyMs > 0 && route.operation === 'list') await sleep(listLatencyMs);
    let reply: Reply;
    try {
      if (fault === 'error-before') throw SERVER_ERROR;
      reply = { status: 200, body: JSON.stringify(route.run()) };
    } catch (error) {
      reply = replyOf(error);
    }
    if (fault === 'error-after') reply = replyOf(SERVER_ERROR);
    const isInvalid =
      reply.status === 400 && route.operation === 'create' && account.profile().charges_enabled;
    if (isInvalid || key.startsWith('none_')) keys.delete(key);
    else keys.set(key, { request, at: now(), reply });
    return reply;
  }

  function emit(type: string, subject: Subject): void {
    if (type === 'refund.created') failLater(subject as Refund);
    events.emit(type, subject);
  }

  function failLater({ id, payment_intent }: Refund): void {
    if (account.intentOf(payment_intent).payment_method !== 'pm_card_refundFail') return;
    setTimeout(() => account.settleRefund(id, 'failed'), refundFailsAfterMs).unref();
  }

  const intentsOf = (orderId: string): Intent[] =>
    account.intents().filter(({ metadata }) => metadata['order_id'] === orderId);

  return {
    url,
    secretKey,
    /** Issues another secret key for the same account. */
    addKey(): string {
      const added = newKey();
      secretKeys.push(added);
      return added;
    },
    /** The records, and what customers, banks and Dashboard users can do. */
    account,
    /** Every authenticated API request, oldest first. */
    requests: requests as readonly RequestRecord[],
    /** How many of them count against Stripe's allowance of reads. */
    reads: (): number =>
      requests.filter(({ operation }) => READS.some((read) => read === operation)).length,
    events: events.all,
    /** Rejects these operations with 403, as for a restricted key. Each call replaces the list. */
    deny: (...operations: Operation[]): void => void (denied = operations),
    /** Responds to an operation with this error, and stores nothing under the key. @returns a function that ends it. */
    reject(
      operation: Operation,
      error: ApiError,
      appliesTo: (path: string) => boolean = () => true,
    ): () => void {
      rejections.set(operation, { error, appliesTo });
      return () => void rejections.delete(operation);
    },
    /** Adds paid intents without metadata, spread evenly over the last `overMs`. Call it before any other is made. */
    addForeignPayments(count: number, overMs = 0): void {
      const skewBefore = skewMs;
      for (let left = count; left > 0; left -= 1) {
        skewMs = skewBefore - (overMs * left) / count;
        const { id } = account.create({ amount: '500', currency: 'eur', payment_method: 'pm_ok' });
        account.confirm(id, {});
      }
      skewMs = skewBefore;
    },
    intentsOf,
    /** The order's newest intent that was confirmed, or else its newest. */
    intentOf(orderId: string): Intent {
      const all = intentsOf(orderId);
      return all.findLast(({ status }) => status !== 'requires_confirmation') ?? all.at(-1)!;
    },
    /** In Stripe's units. `refunded` counts pending refunds, and `open` the intents that the customer could still pay. */
    moneyOf(orderId: string) {
      const all = intentsOf(orderId);
      const having = (...statuses: string[]) => all.filter((one) => statuses.includes(one.status));
      const sum = (amounts: number[]): number => amounts.reduce((a, b) => a + b, 0);
      return {
        charges: having('succeeded').length,
        charged: sum(all.map((one) => one.amount_received)),
        refunded: sum(all.map(({ id }) => account.refunded(id))),
        held: sum(having('requires_capture').map(({ amount }) => amount)),
        open: having('requires_action', 'processing', 'requires_payment_method').length,
      };
    },
    /** Fails the next requests of an operation. The SDK repeats a cut connection once, so a loss needs `times` 2. */
    fail: faults.plan,
    setRandomFaults: faults.setRandom,
    setRateLimit: faults.setLimit,
    /** Ends planned and random faults, and the rate limit. */
    heal: faults.clear,
    /** Runs the requests that a planned `late` fault held back. */
    deliverLate: () => Promise.allSettled(late.splice(0).map((run) => run())),
    /** Stops the next request of an operation before it takes effect, with its key in use, until `release`. */
    hold(operation: Operation): { readonly arrived: Promise<void>; readonly release: () => void } {
      const { promise: released, resolve: release }: PromiseWithResolvers<void> =
        Promise.withResolvers();
      const arrived = new Promise<void>((resolve) => {
        gates.push({ operation, pass: () => (resolve(), released) });
      });
      return { arrived, release };
    },
    /** Forgets idempotency keys, by default all, as Stripe does after 24 hours. */
    expireKeys(isDue: (key: string, ageMs: number) => boolean = () => true): void {
      for (const [key, { at }] of keys) if (isDue(key, now() - at)) keys.delete(key);
    },
    /** Moves the clock that dates new objects and expires keys. It may move back. */
    advanceClock: (ms: number): void => void (skewMs += ms),
    sendWebhooksTo: events.sendTo,
    async close(): Promise<void> {
      events.sendTo(undefined);
      server.close().closeAllConnections();
      await once(server, 'close');
    },
  };
}

function replyOf(error: unknown): Reply {
  if (!(error instanceof ApiError)) throw error;
  return { status: error.status, body: JSON.stringify({ error: error.fields }) };
}
