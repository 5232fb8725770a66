import type { Client } from '@temporalio/client';
import type { FastifyBaseLogger } from 'fastify';
import { withinTimeLimit } from '../../saga/client/index.js';
import { keepDoing } from '../../saga/runtime/index.js';
import { historyRetention, keyTtl } from '../metrics/retention.js';

/** 10 s: one call. */
const CALL_TIMEOUT_MS = 10_000;

/** An hour: somebody may lower it as a disk fills up, and Temporal takes none that is shorter. */
const LOOK_INTERVAL_MS = 3_600_000;

/** A minute before the next look where Temporal was away. */
const RETRY_MS = 60_000;

/**
 * Warns where an answer is kept longer than Temporal remembers the workflow that gave it: should the row be
 * lost in between, the same key would make a second order.
 *
 * @param signal ends it.
 */
export async function watchRetention(
  client: Client,
  namespace: string,
  ttlSeconds: number,
  logger: Pick<FastifyBaseLogger, 'warn'>,
  signal: AbortSignal,
  intervalMs = LOOK_INTERVAL_MS,
): Promise<void> {
  let known: number | undefined;
  const look = async (): Promise<void> => {
    const { config } = await withinTimeLimit(client.connection, CALL_TIMEOUT_MS, () =>
      client.workflowService.describeNamespace({ namespace }),
    );
    const retentionSeconds = Number(config?.workflowExecutionRetentionTtl?.seconds ?? 0);
    keyTtl.set(ttlSeconds);
    historyRetention.set(retentionSeconds);
    if (retentionSeconds < ttlSeconds && retentionSeconds !== known) {
      logger.warn(
        { ttlSeconds, retentionSeconds },
        `IDEMPOTENCY_TTL_SECONDS is above the retention of the namespace; run: temporal operator namespace update --namespace ${namespace} --retention ${ttlSeconds}s`,
      );
    }
    known = retentionSeconds;
  };
  await keepDoing(
    look,
    { intervalMs, retryMs: Math.min(RETRY_MS, intervalMs) },
    (err) => logger.warn({ err }, 'could not compare IDEMPOTENCY_TTL_SECONDS with the retention'),
    signal,
  );
}
