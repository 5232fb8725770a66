import { isDemo } from '../../platform/downstream/charges.ts';
import { callService } from '../../platform/downstream/client.ts';
import { summaryOf } from '../../platform/downstream/meaning.ts';
import type { Body } from '../../platform/downstream/response.ts';
import type { Service } from '../../platform/downstream/service.ts';
import { PAYMENT_CAPABILITIES } from '../../platform/config/payment-config.ts';
import type { PaymentConfig } from '../../platform/config/payment-config.ts';
import type { Deployment } from '../deployment.ts';
import { plain } from '../terminal.ts';
import { TIMEOUT_MS, get } from './api-checks.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';

/** The payment settings, and the provider if the settings or the payment service name one. */
export async function paymentChecks(
  { config, api }: Deployment,
  reading: Promise<Body | undefined> = readProvider(config.payment),
): Promise<readonly Check[]> {
  const { payment, payments } = config;
  // The check "payment" reports a service that is down.
  const isDemoLedger = isDemo(payment).catch(() => false);
  const reported = (await reading.catch(() => undefined))?.['provider'];
  const settings = {
    name: 'payment settings',
    ...settingsResult(payments, reported !== undefined || (await isDemoLedger)),
  };
  if (await isDemoLedger)
    return [settings, { name: 'payment provider', ...demoResult(payment, payments) }];
  if (reported === undefined && payments.provider !== 'stripe') return [settings];
  const isStripe = reported === undefined || reported === 'stripe';
  const checks = await Promise.all([
    check('payment provider', 'See "payment".', async () => providerResult(payment, await reading)),
    ...(isStripe ? [check('Stripe webhooks', 'See "API".', () => webhooks(api))] : []),
  ]);
  const report = await reading.catch(() => undefined);
  return [
    settings,
    ...checks,
    ...findingChecks(report),
    ...disputesCheck(report),
    ...eventsCheck(report),
  ];
}

function disputesCheck(report: Body | undefined): readonly Check[] {
  if (report?.['hasDisputes'] !== false || report['livemode'] !== true) return [];
  const found = fail(
    'the provider has no "dispute" method, so a payment that the bank has taken back can also be refunded',
    'Implement it. If the provider has no disputes, let it return undefined. See docs/your-shop.md#your-payment-provider.',
  );
  return [{ name: 'provider disputes', ...found }];
}

function eventsCheck(report: Body | undefined): readonly Check[] {
  if (report?.['hasEvents'] !== false) return [];
  const found = warn(
    'the provider has no "events" method, so refunds and disputes at the provider go unnoticed',
    'Implement it, or run "audit" regularly. See docs/your-shop.md#your-payment-provider.',
  );
  return [{ name: 'provider events', ...found }];
}

/** What each finding of the payment service means, and whether checkout or refunds fail because of it. */
const FEATURES: Readonly<Record<string, readonly [typeof fail, string]>> = {
  account: [
    fail,
    "Fix the account in the provider's dashboard. Calls are retried, and this clears when one succeeds.",
  ],
  checkout: [
    warn,
    "An order was declined for this. Check that the Payment Element's options agree with the order and PAYMENT_CAPTURE, and that both keys are of one account and mode. This clears when a payment succeeds.",
  ],
  list: [warn, "Only that order cannot go on. Look at its payment in the provider's dashboard."],
  payments: [fail, 'Grant it. Until then, no order can be paid.'],
  refunds: [fail, 'Grant it. Until then, refunds and the compensations of paid orders get stuck.'],
  disputes: [warn, 'Grant it. Until then, orders show no disputes.'],
  events: [
    warn,
    'Grant it. Until then, a refund or a dispute whose webhook is lost goes unnoticed.',
  ],
};

function findingChecks(report: Body | undefined): readonly Check[] {
  const findings: unknown = report?.['findings'];
  return (Array.isArray(findings) ? findings : []).map((finding) => {
    const { feature, problem } = Object(finding) as Body;
    const known = Object.hasOwn(FEATURES, String(feature)) ? FEATURES[String(feature)] : undefined;
    const [result, advice] = known ?? [warn, 'See the log of the payment service.'];
    return { name: `provider ${plain(String(feature))}`, ...result(quoted(problem), advice) };
  });
}

/** A provider's error may quote the key. */
const quoted = (problem: unknown): string =>
  typeof problem === 'string' ? plain(problem).replaceAll(/\b[sr]k_\S+/g, '[key]') : 'unknown';

function settingsResult({ capabilities, capture }: PaymentConfig, offersAll: boolean): Result {
  const detail = `capabilities: ${capabilities.join(', ') || 'none'}; capture: ${capture}`;
  const unused = PAYMENT_CAPABILITIES.filter((one) => !capabilities.includes(one));
  if (!offersAll || unused.length === 0) return ok(detail);
  return warn(
    `${detail}; not switched on: ${unused.join(', ')}`,
    `The payment service offers more. Set PAYMENT_CAPABILITIES=${PAYMENT_CAPABILITIES.join()} here, at the API and at the workers.`,
  );
}

/** @returns undefined for a service without a provider. */
export async function readProvider(payment: Service): Promise<Body | undefined> {
  const response = await get(payment, '/provider');
  if (response.status === 404) return undefined;
  if (response.status !== 200)
    throw new Error(`${payment.url}/provider returned ${summaryOf(response)}`);
  return typeof response.body?.['provider'] === 'string' ? response.body : undefined;
}

const USE_STRIPE =
  'Start the payment service with PAYMENT_PROVIDER=stripe, or correct PAYMENT_URL.';

function demoResult({ url }: Service, { provider, stripe }: PaymentConfig): Result {
  const demo = 'demo: no money moves';
  if (provider === 'stripe') return fail(`${notStripe(url)} (${demo})`, USE_STRIPE);
  if (stripe.secretKey === undefined) return ok(demo);
  return warn(`${demo}, although STRIPE_SECRET_KEY is set`, USE_STRIPE);
}

const notStripe = (url: string): string =>
  `PAYMENT_PROVIDER is stripe, but ${url} does not charge through Stripe`;

function providerResult({ url }: Service, report: Body | undefined): Result {
  if (report === undefined) return fail(notStripe(url), USE_STRIPE);
  const { provider, livemode, problem } = report;
  const name = `${plain(String(provider))}, ${livemode === true ? 'live' : 'test'} mode`;
  if (report['ok'] === true) return ok(`${name}: the key is accepted`);
  return fail(
    `${name}: a call with the key failed: ${quoted(problem)}`,
    `Check ${provider === 'stripe' ? 'STRIPE_SECRET_KEY' : 'the key'} at the payment service, and that it can reach the provider.`,
  );
}

/** Only the API knows whether it has the secret. It then rejects an unsigned event, and otherwise has no such route. */
async function webhooks(api: string): Promise<Result> {
  const call = { method: 'POST', path: '/stripe/webhook', body: {} } as const;
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await callService({ url: api, token: undefined }, call, signal);
  if (response.status === 400)
    return ok(
      `${api}${call.path} rejects an unsigned event. Not checked: whether STRIPE_WEBHOOK_SECRET is that of your endpoint. The API logs a warning if it is not`,
    );
  if (response.status !== 404)
    return warn(`could not be checked: ${summaryOf(response)}`, 'See "API".');
  return warn(
    'off, because the API has no STRIPE_WEBHOOK_SECRET',
    'Set it. Without webhooks, an approved payment takes up to a minute to show, and outside refunds, failed refunds and disputes up to 15 minutes.',
  );
}
