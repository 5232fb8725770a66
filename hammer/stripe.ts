/** Stripe's side of a run: the fake with its random faults, an unreliable path for its events, a bank, and the aftermath. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isOfRefund } from './checks/facts.ts';
import { FAULTS } from '../test/support/fake-stripe/faults.ts';
import { startFakeStripe } from '../test/support/fake-stripe/server.ts';
import { createAftermath } from './faults/aftermath.ts';
import type { EndedOrder } from './faults/aftermath.ts';
import { serveOnLoopback } from '../test/support/local-server.ts';
import { createRandom } from '../test/support/random.ts';
import type { SendRecorded } from './sender.ts';
import { changesOf, ledgerOf, openPaymentsOf } from './stripe-records.ts';
import type { StripeRecords } from './stripe-records.ts';

const WEBHOOK_SECRET = 'whsec_hammer';

/** An order makes several calls, so about one in six meets a fault. */
const FAULT_RATE = 0.05;

/** Long enough for an approval to land between a call and its effect. */
const LATENCY_MS = 10;

/** Later than the deadline of a pending payment. */
const MAX_EVENT_DELAY_MS = 10_000;

const BANK_INTERVAL_MS = 500;

const AFTERMATH_INTERVAL_MS = 200;

/**
 * Only its key guards a refund against the SDK's own repeat, which comes sooner than this. That holds for a compensation
 * too, because a refund that has failed leaves room for another. Other keys may expire at once.
 */
const REFUND_KEY_LIFETIME_MS = 1_500;

/** How often a refund's response is lost twice, which the SDK's one repeat does not cover. */
const LOSS_INTERVAL_MS = 15_000;

/** A run must lose one of each of these, so that only the change feed can tell the order. */
const LOST_EVENTS = ['refund.created', 'refund.failed', 'charge.dispute'];

export type Stripe = Awaited<ReturnType<typeof startStripe>>;

export async function startStripe(seed: string) {
  const random = createRandom(seed, 'stripe');
  const fake = await startFakeStripe({ latencyMs: LATENCY_MS });
  const { account } = fake;
  const aftermath = createAftermath(account, createRandom(seed, 'aftermath'));
  const timers: NodeJS.Timeout[] = [];
  /** By key, how many requests there were when its stored error expired. */
  const errorsExpiredAt = new Map<string, number>();
  /** By key, the same for any expiry. */
  const expiredAt = new Map<string, number>();
  let keepsRefundKeysUntil = 0;
  const lost = new Set<string>();
  const fates = new Set<string>();
  let forward:
    ((body: string, signature: string, isForged: boolean) => Promise<unknown>) | undefined;

  // The fake emits an event before its API response, so one that is not delayed may come early.
  const relay = await serveOnLoopback(({ headers }, body, response) => {
    response.end();
    const signature = String(headers['stripe-signature']);
    const fate = random.pick([
      'lost',
      'lost',
      'early',
      'early',
      'early',
      'late',
      'late',
      'duplicated',
    ]);
    fates.add(fate);
    if (fate === 'lost') lost.add((JSON.parse(body) as { type: string }).type);
    if (fate === 'early' || fate === 'duplicated') void forward?.(body, signature, false);
    if (fate === 'late' || fate === 'duplicated') {
      const delayMs = random.between(0, MAX_EVENT_DELAY_MS);
      void sleep(delayMs, undefined, { ref: false }).then(() => forward?.(body, signature, false));
    }
    if (random.chance(0.02)) void forward?.(`${body} `, signature, true);
  });
  fake.sendWebhooksTo({
    url: relay.url,
    secret: WEBHOOK_SECRET,
    isThin: () => random.chance(0.25),
  });

  const bank = setInterval(() => {
    for (const { id, status } of account.refunds()) {
      if (status !== 'pending' || !random.chance(0.3)) continue;
      account.settleRefund(id, random.chance(0.3) ? 'failed' : 'succeeded');
    }
  }, BANK_INTERVAL_MS);

  /** Whether Stripe may have stored a 500 under the key without doing anything. */
  const hasStoredError = (key: string): boolean =>
    fake.requests
      .slice(errorsExpiredAt.get(key))
      .some((request) => request.key === key && request.fault === 'error-before');

  /** The service stops resending a refund before its stored error expires, which is when an operator takes over. */
  const expireKeys = (): void =>
    fake.expireKeys((key, ageMs) => {
      const isRefund = isOfRefund({ key }) || key.includes(':compensate:');
      const isDue = isRefund
        ? ageMs > REFUND_KEY_LIFETIME_MS &&
          Date.now() > keepsRefundKeysUntil &&
          !hasStoredError(key)
        : ageMs > 10 * LATENCY_MS && random.chance(0.5);
      if (isDue && !expiredAt.has(key)) expiredAt.set(key, fake.requests.length);
      return isDue;
    });

  let foreign: readonly string[] = [];
  const records = (): StripeRecords => ({
    intents: account.intents().filter(({ id }) => !foreign.includes(id)),
    refunds: account.refunds(),
    disputes: account.disputes(),
    failedLate: aftermath.failedLate,
    confirmed: new Set(
      fake.requests.flatMap(({ operation, path }) =>
        operation === 'confirm' ? (path.split('/')[3] ?? []) : [],
      ),
    ),
  });

  return {
    env: {
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_API_URL: fake.url,
      STRIPE_SECRET_KEY: fake.secretKey,
      STRIPE_WEBHOOK_SECRET: WEBHOOK_SECRET,
    },
    sendEventsTo(apis: readonly [string, string], sendRecorded: SendRecorded): void {
      forward = (body, signature, isForged) =>
        sendRecorded(
          { request: isForged ? 'malformed' : 'stripe-event', tenant: 'stripe' },
          `${random.pick(apis)}/stripe/webhook`,
          { method: 'POST', headers: { 'stripe-signature': signature }, body },
        );
    },
    startFaults(ended: () => readonly EndedOrder[]): void {
      fake.setRandomFaults({ seed: random.between(0, 2 ** 30), rate: FAULT_RATE });
      timers.push(
        setInterval(() => aftermath.step(ended()), AFTERMATH_INTERVAL_MS),
        setInterval(expireKeys, AFTERMATH_INTERVAL_MS),
        setInterval(() => fake.fail('refund', 'lost-response', 2), LOSS_INTERVAL_MS),
      );
    },
    heal(): void {
      fake.heal();
      timers.splice(0).forEach(clearInterval);
    },
    spare: aftermath.spare,
    spareDisputes: aftermath.spareDisputes,
    hasStoredError,

    /** For a pause of the payment service, which delays the SDK's repeat. No real pause outlasts a key. @returns its end. */
    keepRefundKeys(): () => void {
      keepsRefundKeysUntil = Infinity;
      return () => void (keepsRefundKeysUntil = Date.now() + REFUND_KEY_LIFETIME_MS);
    },

    /** Lets the next attempt of a refund get a definite response. */
    expireError(key: string): void {
      errorsExpiredAt.set(key, fake.requests.length);
      fake.expireKeys((other) => other === key);
    },

    /** Changes payments without sending an event. @returns the IDs of two new payments that belong to no order. */
    changeUnnoticed(ended: readonly EndedOrder[]): readonly string[] {
      fake.sendWebhooksTo(undefined);
      aftermath.plant(ended);
      fake.addForeignPayments(2);
      foreign = account
        .intents()
        .slice(-2)
        .map(({ id }) => id);
      return foreign;
    },

    /** Refunds as a Dashboard user would, unless a refund with that note exists. @returns whether it is done. */
    refundInDashboard(orderId: string, key: string, amount: number): boolean {
      const intent = fake.intentsOf(orderId).find(({ status }) => status === 'succeeded');
      if (intent === undefined) return false;
      const earlier = account
        .refundsOf(intent.id)
        .find(({ metadata }) => Object.values(metadata).includes(key));
      if (earlier !== undefined) return earlier.status === 'succeeded';
      if (account.disputeOf(intent.id)?.is_charge_refundable === false) return false;
      if (amount > intent.amount - account.refunded(intent.id)) return false;
      const params = { payment_intent: intent.id, amount: String(amount), 'metadata[note]': key };
      const { id, status } = account.refund(params);
      if (status === 'pending') account.settleRefund(id, 'succeeded');
      return true;
    },

    /** Disputes the whole charge. @returns false if there is none. */
    dispute(orderId: string): boolean {
      const intent = fake.intentsOf(orderId).find(({ status }) => status === 'succeeded');
      if (intent !== undefined) account.dispute(intent.id);
      return intent !== undefined;
    },

    ledger: () => ledgerOf(records()),
    /** The orders whose payments have a refund or a dispute. */
    changedOrders: (): string[] =>
      [...account.refunds(), ...account.disputes()].map(
        (one) => account.intentOf(one.payment_intent).metadata['order_id'] ?? '',
      ),
    changes: () => changesOf(records()),
    openPayments: () => openPaymentsOf(records()),
    missingCoverage: (): string[] => [
      ...FAULTS.filter((kind) => !fake.requests.some(({ fault }) => fault === kind)).map(
        (kind) => `Stripe's fault ${kind}`,
      ),
      ...['lost', 'early', 'late', 'duplicated']
        .filter((fate) => !fates.has(fate))
        .map((fate) => `a Stripe event that was ${fate}`),
      ...LOST_EVENTS.filter((type) => ![...lost].some((one) => one.includes(type))).map(
        (type) => `a lost ${type}`,
      ),
      ...(fake.requests.some(({ key = '' }, index) => index >= (expiredAt.get(key) ?? Infinity))
        ? []
        : ['a call that was repeated after its key had expired']),
    ],
    async close(): Promise<void> {
      forward = undefined;
      [bank, ...timers].forEach(clearInterval);
      await Promise.all([fake.close(), relay.close()]);
    },
  };
}
