import type { FastifyInstance } from 'fastify';
import type pg from 'pg';
import { keepDoing } from '../../util/keep-doing.ts';
import type { BoundWorkflow } from '../client/bound-saga.ts';
import { purgeOnce } from '../client/purge.ts';
import { reconcileOnce } from '../client/recovery/reconciler.ts';
import { listenForOutcomes } from '../postgres/outcome-feed.ts';
import type { OutcomeFeed } from '../postgres/outcome-feed.ts';

const PACE = { intervalMs: 20_000, retryMs: 20_000 };

/** Runs the reconciler and the purge for plain workflows, which have no worker plugin, until the app closes. */
export function keepWorkflows(app: FastifyInstance, workflows: readonly BoundWorkflow[]): void {
  const closing = new AbortController();
  const log = {
    warn: (message: string, fields: object) => app.log.warn(fields, message),
    error: (message: string, fields: object) => app.log.error(fields, message),
  };
  const round = async (): Promise<void> => {
    await reconcileOnce(workflows, { log });
    await purgeOnce(workflows);
  };
  const onError = (err: unknown): void => app.log.warn({ err }, 'could not reconcile workflows');
  let keeping: Promise<void> | undefined;
  app.addHook('onReady', async () => {
    await Promise.all(workflows.map(({ options }) => options.store.requireTables()));
    keeping = keepDoing(round, PACE, onError, closing.signal);
  });
  app.addHook('onClose', async () => {
    closing.abort();
    await keeping;
  });
}

/** Opens one outcome feed per pool at its first use, and closes them with the app. */
export function feedsOf(app: FastifyInstance): (pool: pg.Pool) => OutcomeFeed {
  const feeds = new Map<pg.Pool, OutcomeFeed>();
  const onError = (err: unknown): void => app.log.warn({ err }, 'lost the outcome feed; polling');
  app.addHook('onClose', async () => {
    await Promise.all([...feeds.values()].map((feed) => feed.close()));
  });
  return (pool) => {
    const feed = feeds.get(pool) ?? listenForOutcomes(pool.options, onError);
    feeds.set(pool, feed);
    return feed;
  };
}
