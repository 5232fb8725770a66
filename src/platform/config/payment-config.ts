import { DEMO_TOKENS } from './demo-tokens.ts';
import { PAYMENT_CAPABILITIES, PAYMENTS } from '../settings/services.ts';
import { readSection } from '../settings/setting.ts';
import { isLiveKey } from './stripe-keys.ts';
import { ConfigError } from './variables.ts';
import type { Credential, Variables } from './variables.ts';

export { PAYMENT_CAPABILITIES } from '../settings/services.ts';
export type { PaymentCapability } from '../settings/services.ts';

export type PaymentConfig = Readonly<ReturnType<typeof readPaymentConfig>>;

/**
 * Stops a start that looks as if it took money, but would confirm orders on the demo ledger. The commands do not check
 * this, because `stripe-check` needs only the key.
 *
 * @throws ConfigError
 */
export function requireNamedProvider({ provider, stripe }: PaymentConfig): void {
  if (provider !== undefined || stripe.secretKey === undefined) return;
  throw new ConfigError([
    'PAYMENT_PROVIDER must be set, because STRIPE_SECRET_KEY is: stripe to charge with that key, or demo to ignore it.',
  ]);
}

/** An unknown separator leaves two secrets in one, or stays at the end of the first. */
const areSigningSecrets = (secrets: readonly string[]): boolean =>
  secrets.length > 0 &&
  secrets.every((one) => /^whsec_(?!.*whsec_)[^;"']*$/.test(one)) &&
  secrets.slice(0, -1).every((one) => /[\w=]$/.test(one));

/** @param credentials the tokens of tenants and operators, by variable. A live key rules out the demo tokens. */
export function readPaymentConfig(
  variables: Variables,
  credentials: Readonly<Record<string, readonly Credential[]>>,
) {
  const { reject } = variables;
  const { secretKey, webhookSecret, apiUrl, extraCapabilities, ...values } = readSection(
    PAYMENTS,
    variables,
  );
  const isStripe = values.provider === 'stripe';
  const listed = values.capabilities ?? (isStripe ? PAYMENT_CAPABILITIES : []);
  const extra = values.capabilities?.length === 0 ? [] : (extraCapabilities ?? []);
  const capabilities = PAYMENT_CAPABILITIES.filter((one) => [...listed, ...extra].includes(one));
  // Ignoring it would turn off a capability such as `changes` without a sign.
  if (extraCapabilities !== undefined) {
    reject(
      `PAYMENT_EXTRA_CAPABILITIES is no longer supported. Remove it, and set PAYMENT_CAPABILITIES=${capabilities.join() || 'none'}`,
    );
  }
  if (values.capture === 'manual' && !capabilities.includes('capture')) {
    reject('PAYMENT_CAPTURE=manual needs a service with "capture" in PAYMENT_CAPABILITIES.');
  }
  // Other programs may use the same variables, so they are checked only for Stripe.
  if (isStripe && secretKey !== undefined && !/^[sr]k_(?:test|live)_/.test(secretKey)) {
    reject('STRIPE_SECRET_KEY must begin with sk_test_, sk_live_ or rk_, and have no quotes.');
  }
  const webhookSecrets = webhookSecret?.split(/[\s,]+/).filter((one) => one !== '');
  if (isStripe && webhookSecrets !== undefined && !areSigningSecrets(webhookSecrets)) {
    reject(
      'STRIPE_WEBHOOK_SECRET must begin with whsec_, and have no quotes. Separate several secrets with commas.',
    );
  }
  const isLive = isStripe && isLiveKey(secretKey);
  for (const [name, pairs] of Object.entries(credentials)) {
    if (!isLive || !pairs.some(({ token }) => DEMO_TOKENS.has(token))) continue;
    reject(`${name} has a demo token, and STRIPE_SECRET_KEY is a live key. Set your own tokens.`);
  }
  return {
    ...values,
    capabilities,
    stripe: { secretKey, webhookSecrets, apiUrl },
    /** Whether real money moves. */
    isLive,
  };
}
