/** Repeats in the terminal why payments fail. The payment service itself writes only to its log file. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { keepDoing } from '../util/keep-doing.js';

const PACE = { intervalMs: 1_000, retryMs: 1_000 };

/** The log entries of src/services/payment/adapter/health.ts. */
const NOTICE = /"reason":"(?:invalid-request|account-fault)"/;

/** Follows the log from its current end until the signal aborts. It prints one notice a second at most, and none twice in a row. */
export async function startPaymentNotices(
  logFile: string,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  let { size: offset } = await stat(logFile);
  let previous: string | undefined;

  async function newLines(): Promise<readonly string[]> {
    const isRotated = (await stat(logFile)).size < offset;
    if (isRotated) offset = 0;
    const added = await buffer(createReadStream(logFile, { start: offset }));
    const complete = added.subarray(0, added.lastIndexOf('\n') + 1);
    offset += complete.length;
    return complete.toString().split('\n');
  }

  async function sayNewest(): Promise<void> {
    const line = (await newLines()).findLast((one) => NOTICE.test(one));
    if (line === undefined) return;
    const { msg, problem } = JSON.parse(line) as { msg: string; problem: string };
    if (problem === previous) return;
    previous = problem;
    say(`payment: ${msg}`);
    say(`    ${problem}`);
  }

  // A log that cannot be read must not disturb the stack.
  void keepDoing(sayNewest, PACE, () => undefined, signal);
}
