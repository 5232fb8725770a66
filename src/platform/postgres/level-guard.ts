/** Keeps an API or a worker from working on a database that a newer release has upgraded. */
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { keepDoing } from '../../util/keep-doing.js';
import { levelOf, refusalAt } from './upgrade-level.js';

/** `upgrade` refuses while it sees an older process, so this catches only a missed one, or `--force`. */
const PACE = { intervalMs: 5_000, retryMs: 1_000 };

export interface LevelGuard {
  /** Why the process must not work, according to the latest read. */
  readonly refusal: () => string | undefined;
  /** Reads the level unless a read has succeeded. @throws the driver's error. */
  readonly ensureRead: () => Promise<void>;
}

/** Reads the level until the signal aborts. @param onRefusal is called after each read that finds it too high. */
export function watchLevel(
  pool: pg.Pool,
  logger: FastifyBaseLogger,
  signal: AbortSignal,
  onRefusal?: () => void,
): LevelGuard {
  let level: number | undefined;
  const refusal = (): string | undefined => (level === undefined ? undefined : refusalAt(level));

  async function read(): Promise<void> {
    const earlier = level;
    level = await levelOf(pool);
    const cause = refusal();
    if (cause === undefined) return;
    if (level !== earlier) logger.error(`taking no work. Postgres: ${cause}`);
    onRefusal?.();
  }

  // The probes and the requests report a database that is down or not migrated.
  void keepDoing(read, PACE, () => undefined, signal);
  return { refusal, ensureRead: () => (level === undefined ? read() : Promise.resolve()) };
}
