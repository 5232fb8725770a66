/** Knows whether the checkout is paused, so that an order does not have to ask Postgres. */
import type { FastifyBaseLogger } from 'fastify';
import { keepDoing } from '../../util/keep-doing.ts';
import { remembered } from '../../util/remembered.ts';

const PACE = { intervalMs: 500, retryMs: 2_000 };

/** The manual says that every API follows a pause or a resume within two seconds. */
const MAX_AGE_MS = 1_500;

export interface PauseWatch {
  /** Waits for a read only if the last one is too old, as after a start or an outage. @throws the error of that read. */
  readonly isPaused: () => Promise<boolean>;
  /** Reads now, so that this process follows its own write at once. */
  readonly refresh: () => Promise<void>;
  /** Polls until the signal aborts. */
  readonly poll: (logger: Pick<FastifyBaseLogger, 'debug'>, signal: AbortSignal) => Promise<void>;
}

/** @param nowMs a monotonic clock. */
export function createPauseWatch(
  read: () => Promise<boolean>,
  nowMs = (): number => performance.now(),
): PauseWatch {
  let known = { isPaused: false, turn: 0, atMs: -Infinity };
  let turns = 0;

  async function refresh(): Promise<void> {
    const turn = (turns += 1);
    const isPaused = await read();
    // A slow read must not replace the result of a later one.
    if (turn > known.turn) known = { isPaused, turn, atMs: nowMs() };
  }

  // Orders share a read with each other, but not with the poll, whose connection may hang.
  const catchUp = remembered(refresh, { resultMs: 0, errorMs: 0 });

  return {
    refresh,
    async isPaused() {
      if (nowMs() - known.atMs > MAX_AGE_MS) await catchUp();
      return known.isPaused;
    },
    poll: (logger, signal) =>
      keepDoing(refresh, PACE, (err) => logger.debug({ err }, 'could not poll the pause'), signal),
  };
}
