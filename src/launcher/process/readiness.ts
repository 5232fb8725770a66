/** Waits for a child process to be ready, and explains why it is not. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Child } from './child.ts';
import { exitReason } from './exit-reason.ts';

/** A process listens within two seconds on an idle machine, and within ten on a loaded one. Postgres may replay its WAL first. */
export const START_TIMEOUT_MS = 90_000;

/** The whole stack is ready in five seconds on an idle machine, and in half a minute on two busy cores. */
export const READY_TIMEOUT_MS = 120_000;

/** A process that takes longer to respond to one probe counts as down. */
const PROBE_TIMEOUT_MS = 2_000;

const POLL_INTERVAL_MS = 50;

/** Polls until `isReady` returns true. @returns false if the process exits or the timeout passes first. */
export async function waitForStart(
  child: Child,
  isReady: () => Promise<boolean>,
  signal: AbortSignal | undefined,
  timeoutMs = START_TIMEOUT_MS,
): Promise<boolean> {
  const deadline = Date.now() + timeoutMs;
  while (child.running() && Date.now() < deadline) {
    signal?.throwIfAborted();
    if (await isReady()) return true;
    await sleep(POLL_INTERVAL_MS);
  }
  return false;
}

/** The message for a Postgres or Temporal server that did not start, with the end of its log. */
export async function startFailure(server: string, child: Child): Promise<string> {
  const logTail = (await child.output()).trim().split('\n').slice(-5).join('\n');
  const what = child.running() ? `did not respond within ${START_TIMEOUT_MS / 1_000} s` : 'ended';
  return `${server} ${what}; see ${child.logFile}\n${logTail}`;
}

/** Waits until a URL returns 2xx. @throws Error with the last response and the end of the process's log. */
export async function waitForUrl(
  child: Child,
  url: string,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<void> {
  let last = 'no response';
  const isOk = async (): Promise<boolean> => {
    try {
      const response = await fetch(url, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) });
      last = `${response.status} ${await response.text()}`;
      return response.ok;
    } catch {
      last = 'no response';
      return false;
    }
  };
  if (await waitForStart(child, isOk, signal, timeoutMs)) return;
  signal.throwIfAborted();
  const what = child.running() ? `not ready after ${timeoutMs / 1_000} s: ${last}` : 'ended';
  throw new Error([`${url}: ${what}`, ...(await exitReason(child))].join('\n    '));
}
