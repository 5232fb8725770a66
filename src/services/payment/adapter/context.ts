import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import type { Provider } from './provider.js';

/** The adapter's dependencies. */
export interface Context {
  readonly pool: pg.Pool;
  readonly provider: Provider;
  readonly logger: FastifyBaseLogger;
}
