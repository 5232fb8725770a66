/** Stripe's side of a run: the fake with its random faults, an unreliable path for its events, and a bank. */
import { setTimeout as sleep } from 'node:timers/promises';
import { FAULTS } from './fake-stripe/faults.js';
import { startFakeStripe } from './fake-stripe/server.js';
import { isOfRefund } from './facts.js';
import { serveOnLoopback } from './loopback.js';
import { createRandom } from './random.js';
import type { SendRecorded } from './sender.js';
import { ledgerOf, openPaymentsOf } from './stripe-records.js';
import type { StripeRecords } from './stripe-records.js';

const WEBHOOK_SECRET = 'whsec_hammer';

/** An order makes several calls, so about one in six meets a fault. */
const FAULT_RATE = 0.05;

/** Long enough for an approval to land between a call and its effect. */
const LATENCY_MS = 10;

/** Later than the deadline of a pending payment. */
const MAX_EVENT_DELAY_MS = 10_000;

const BANK_INTERVAL_MS = 500;

export type Stripe = Awaited<ReturnType<typeof startStripe>>;

export async function startStripe(seed: string) {
  const random = createRandom(seed, 'stripe');
  const fake = await startFakeStripe({ latencyMs: LATENCY_MS });
  const { account } = fake;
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
    if (fate === 'early' || fate === 'duplicated') void forward?.(body, signature, false);
    if (fate === 'late' || fate === 'duplicated') {
      const delayMs = random.between(0, MAX_EVENT_DELAY_MS);
      void sleep(delayMs, undefined, { ref: false }).then(() => forward?.(body, signature, false));
    }
    if (random.chance(0.02)) void forward?.(`${body} `, signature, true);
  });
  fake.sendWebhooksTo({ url: relay.url, secret: WEBHOOK_SECRET });

  // A compensation's refund always succeeds here, because no operator could end its order otherwise.
  const bank = setInterval(() => {
    for (const { id, status, metadata } of account.refunds()) {
      if (status !== 'pending' || !random.chance(0.3)) continue;
      const fails = isOfRefund({ key: metadata['refund_key'] ?? '' }) && random.chance(0.3);
      account.settleRefund(id, fails ? 'failed' : 'succeeded');
    }
  }, BANK_INTERVAL_MS);

  const records = (): StripeRecords => ({
    intents: account.intents(),
    refunds: account.refunds(),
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
    startFaults: (): void =>
      fake.setRandomFaults({ seed: random.between(0, 2 ** 30), rate: FAULT_RATE }),
    heal: fake.heal,

    /** Whether Stripe may have stored a 500 under the key without doing anything. */
    hasStoredError: (key: string): boolean =>
      fake.requests.some((request) => request.key === key && request.fault === 'error-before'),

    /** Refunds as a Dashboard user would, unless a refund with that key or note exists. @returns whether it is done. */
    refundInDashboard(orderId: string, key: string, amount: number): boolean {
      const intent = fake.intentsOf(orderId).find(({ status }) => status === 'succeeded');
      if (intent === undefined) return false;
      const earlier = account
        .refundsOf(intent.id)
        .find(({ metadata }) => Object.values(metadata).includes(key));
      if (earlier !== undefined) return earlier.status === 'succeeded';
      if (amount > intent.amount - account.refunded(intent.id)) return false;
      const params = { payment_intent: intent.id, amount: String(amount), 'metadata[note]': key };
      const { id, status } = account.refund(params);
      if (status === 'pending') account.settleRefund(id, 'succeeded');
      return true;
    },

    ledger: () => ledgerOf(records()),
    openPayments: () => openPaymentsOf(records()),
    missingCoverage: (): string[] => [
      ...FAULTS.filter((kind) => !fake.requests.some(({ fault }) => fault === kind)).map(
        (kind) => `Stripe's fault ${kind}`,
      ),
      ...['lost', 'early', 'late', 'duplicated']
        .filter((fate) => !fates.has(fate))
        .map((fate) => `a Stripe event that was ${fate}`),
    ],
    async close(): Promise<void> {
      forward = undefined;
      clearInterval(bank);
      await Promise.all([fake.close(), relay.close()]);
    },
  };
}
