import { HTTP } from './variables.js';
import type { Credential, Variables } from './variables.js';

/** What a payment service may offer beyond charges and their compensation. */
export const PAYMENT_CAPABILITIES = ['pending', 'capture', 'refunds'] as const;
export type PaymentCapability = (typeof PAYMENT_CAPABILITIES)[number];

/** The defaults of `npm start` and Docker Compose. Everybody knows them. */
export const DEMO_TOKENS: ReadonlySet<string> = new Set(['demo-token', 'ops-token']);

/** A bank debit is out of scope, and a card's hold lasts about a week. */
const MAX_ACTION_TIMEOUT_SECONDS = 604_800;

export interface PaymentConfig {
  /** What the bundled payment service charges through. */
  readonly provider: 'demo' | 'stripe';
  readonly capabilities: readonly PaymentCapability[];
  readonly capture: 'automatic' | 'manual';
  /** How long an order waits for a pending payment. */
  readonly actionTimeoutSeconds: number;
  /** The demo service's address for a browser, for its approval page. */
  readonly publicUrl: string | undefined;
  readonly stripe: {
    readonly secretKey: string | undefined;
    readonly webhookSecret: string | undefined;
    /** A stand-in for Stripe's API. */
    readonly apiUrl: string | undefined;
  };
  /** Whether real money moves. */
  readonly isLive: boolean;
}

export const isLiveKey = (key = ''): boolean => /^[sr]k_live_/.test(key.trim());

/** @param credentials of tenants and operators, by variable. A live key rules out the demo tokens. */
export function readPaymentConfig(
  variables: Variables,
  credentials: Readonly<Record<string, readonly Credential[]>>,
): PaymentConfig {
  const { text, oneOf, integer, url, reject } = variables;
  const provider = oneOf('PAYMENT_PROVIDER', 'demo', ['demo', 'stripe']);
  const capabilities =
    readCapabilities(variables, 'PAYMENT_CAPABILITIES') ??
    (provider === 'stripe' ? PAYMENT_CAPABILITIES : []);
  const capture = oneOf('PAYMENT_CAPTURE', 'automatic', ['automatic', 'manual']);
  if (capture === 'manual' && !capabilities.includes('capture')) {
    reject('PAYMENT_CAPTURE=manual needs a service with "capture" in PAYMENT_CAPABILITIES.');
  }
  const stripe = {
    secretKey: secret('STRIPE_SECRET_KEY', /^[sr]k_(?:test|live)_/, 'sk_test_, sk_live_ or rk_'),
    webhookSecret: secret('STRIPE_WEBHOOK_SECRET', /^whsec_/, 'whsec_'),
    apiUrl: url('STRIPE_API_URL', HTTP),
  };
  const isLive = provider === 'stripe' && isLiveKey(stripe.secretKey);
  for (const [name, pairs] of Object.entries(credentials)) {
    if (!isLive || !pairs.some(({ token }) => DEMO_TOKENS.has(token))) continue;
    reject(`${name} has a demo token, and STRIPE_SECRET_KEY is a live key. Set your own tokens.`);
  }
  return {
    provider,
    capabilities,
    capture,
    actionTimeoutSeconds: integer(
      'PAYMENT_ACTION_TIMEOUT_SECONDS',
      1_800,
      1,
      MAX_ACTION_TIMEOUT_SECONDS,
    ),
    publicUrl: url('PAYMENT_PUBLIC_URL', HTTP)?.replace(/\/+$/, ''),
    stripe,
    isLive,
  };

  /** Other programs may use the same variable, so it is checked only for Stripe. */
  function secret(name: string, form: RegExp, prefixes: string): string | undefined {
    const value = text(name);
    if (provider === 'stripe' && value !== undefined && !form.test(value)) {
      reject(`${name} must begin with ${prefixes}, and have no quotes.`);
    }
    return value;
  }
}

/** @param variable its name, or that of a flag. @returns undefined if it is not set. */
export function readCapabilities(
  { text, reject }: Variables,
  variable: string,
): readonly PaymentCapability[] | undefined {
  const names = text(variable)
    ?.toLowerCase()
    .split(/[\s,]+/);
  if (names === undefined) return undefined;
  const wrong = names.find((name) => ![...PAYMENT_CAPABILITIES, 'none', ''].includes(name));
  if (wrong !== undefined) {
    const known = PAYMENT_CAPABILITIES.join(', ');
    reject(`${variable} must be "none" or a list of ${known}, not "${wrong}".`);
  }
  // Compose has no "else", so it puts "none" in front of the default list.
  if (names.includes('none')) return [];
  return PAYMENT_CAPABILITIES.filter((capability) => names.includes(capability));
}
