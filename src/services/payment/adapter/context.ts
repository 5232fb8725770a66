import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import type { Provider } from './provider.js';

/** What every part of the adapter works with. */
export interface Context {
  readonly pool: pg.Pool;
  readonly provider: Provider;
  readonly logger: FastifyBaseLogger;
}
