/** The public tokens of a trial, and when a deployment gets them without asking. */
import { isTestKey } from './stripe-keys.ts';
import type { Credential } from './variables.ts';

/** An idempotency key belongs to its tenant, so the name must stay when a shop's token replaces the public one. */
export const DEMO_TENANT: Credential = { name: 'demo', token: 'demo-token' };
export const DEMO_OPERATOR: Credential = { name: 'ops', token: 'ops-token' };

export const DEMO_TOKENS: ReadonlySet<string> = new Set([DEMO_TENANT.token, DEMO_OPERATOR.token]);

/** What Docker Compose passes for `API_KEYS` or `OPERATOR_KEYS` if it is unset. An empty one means no token. */
export const UNSET_IN_COMPOSE = 'unset';

/** The address of the bundled payment service in Docker Compose. */
export const COMPOSE_PAYMENT_URL = 'http://payment:3001';

export interface Trial {
  /** Whether `API_KEYS` or `OPERATOR_KEYS` is set. */
  readonly hasOwnTokens: boolean;
  /** Whether the payment service is the bundled one. */
  readonly isBundled: boolean;
  readonly provider: string | undefined;
  readonly stripeKey: string | undefined;
}

/** Whether nothing suggests a real shop. A proxy that adds no header would let anybody use the public tokens. */
export const getsDemoTokens = ({ hasOwnTokens, isBundled, provider, stripeKey }: Trial): boolean =>
  !hasOwnTokens && isBundled && (provider !== 'stripe' || isTestKey(stripeKey));
