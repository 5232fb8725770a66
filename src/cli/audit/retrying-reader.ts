import { setTimeout as sleep } from 'node:timers/promises';
import { callService } from '../../platform/downstream/client.ts';
import { summaryOf } from '../../platform/downstream/meaning.ts';
import type { Service } from '../../platform/downstream/service.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { CommandFailure } from '../exit-codes.ts';
import { unreadable } from '../read-from.ts';

/** The payment service paces its own reads, so one page of the provider's payments can take a minute. */
const CALL_TIMEOUT_MS = 90_000;

/** The waits double, so a service that asks for no longer ones gets about half a minute to recover. */
const FIRST_WAIT_MS = 250;
const MAX_ATTEMPTS = 8;

/** A service that does not respond at all is probably down, and the user should hear that soon. */
const MAX_SILENT_ATTEMPTS = 3;

/** Nobody would wait for longer. */
const MAX_WAIT_MS = 600_000;

const NOT_OFFERED = new Set([404, 405, 501]);
const BUSY = new Set([429, 502, 503, 504]);

/**
 * @param spacingMs the least time since the previous call that had one.
 * @returns the JSON of a successful response, or undefined if the service has no such object or route.
 * @throws CommandFailure if the service keeps failing.
 */
export type Read = (path: string, spacingMs?: number, tenant?: string) => Promise<unknown>;

/** The service has responded, but keeps returning an error. */
export class FailedRead extends CommandFailure {
  readonly reason: string;
  readonly httpStatus: number;

  constructor(source: string, reason: string, httpStatus: number) {
    const { exitCode, message, todo } = unreadable(source, reason);
    super(exitCode, message, { ...(todo && { todo }) });
    this.reason = reason;
    this.httpStatus = httpStatus;
  }
}

/** Reads from a service. If the service is busy, all reads pause, for at least its `Retry-After`. */
export function createRetryingReader(
  name: string,
  service: Service,
  note: (line: string) => void,
  signal: AbortSignal,
): Read {
  let pausedUntil = 0;
  let lastSpacedAt = -Infinity;

  async function takeTurn(spacingMs: number): Promise<void> {
    const waitMs = (): number =>
      Math.max(pausedUntil, spacingMs > 0 ? lastSpacedAt + spacingMs : 0) - performance.now();
    for (let ms = waitMs(); ms > 0; ms = waitMs()) await sleep(ms, undefined, { signal });
    if (spacingMs > 0) lastSpacedAt = performance.now();
  }

  /** Makes one call. It avoids `AbortSignal.any`, which leaves an entry on the long-lived signal for each call. */
  async function call(path: string, tenant?: string): ReturnType<typeof callService> {
    const own = new AbortController();
    const abort = (): void => own.abort(new Error('it did not respond in time'));
    const timer = setTimeout(abort, CALL_TIMEOUT_MS);
    signal.addEventListener('abort', abort);
    try {
      signal.throwIfAborted();
      return await callService({ ...service, tenant }, { method: 'GET', path }, own.signal);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
    }
  }

  return async (path, spacingMs = 0, tenant) => {
    for (let attempt = 1; ; attempt += 1) {
      await takeTurn(spacingMs);
      const result = await call(path, tenant).catch(reasonOf);
      signal.throwIfAborted();
      const isSilent = typeof result === 'string';
      if (!isSilent && NOT_OFFERED.has(result.status)) return undefined;
      if (!isSilent && result.status < 300) return result.json ?? null;
      const reason = isSilent ? result : `${path} returned ${summaryOf(result)}`;
      // The service names a cause that no repeat can change.
      if (!isSilent && typeof result.body?.['failureCode'] === 'string')
        throw new FailedRead(name, `${reason}: ${String(result.body['detail'])}`, result.status);
      const waitMs = Math.max(
        (!isSilent && result.retryAfterMs) || 0,
        FIRST_WAIT_MS * 2 ** (attempt - 1),
      );
      const attempts = isSilent ? MAX_SILENT_ATTEMPTS : BUSY.has(result.status) ? MAX_ATTEMPTS : 1;
      if (attempt >= attempts || waitMs > MAX_WAIT_MS)
        throw isSilent ? unreadable(name, reason) : new FailedRead(name, reason, result.status);
      if (pausedUntil <= performance.now())
        note(`Waiting ${waitMs / 1_000} s for ${name}: ${reason}`);
      pausedUntil = Math.max(pausedUntil, performance.now() + waitMs);
    }
  };
}
