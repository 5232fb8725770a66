import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import type { Provider } from './provider.ts';

/** What only a bundled provider declares. */
export interface ProviderTraits {
  /** It rejects the refund of a disputed payment by itself. */
  readonly rejectsDisputedRefunds?: boolean;
  /** Tells its secret key from others, without revealing it. */
  readonly keyDigest?: string;
}

/** The adapter's dependencies. */
export interface Context {
  readonly pool: pg.Pool;
  readonly provider: Provider & ProviderTraits;
  readonly logger: FastifyBaseLogger;
}
