/** Repeats in the terminal why payments fail. The payment service itself writes only to its log file. */
import { followLog } from './follow-log.js';

/** The log entries of src/services/payment/adapter/health.ts. */
const NOTICE = /"reason":"(?:invalid-request|account-fault)"/;

/** Follows the log from its current end until the signal aborts. It prints one notice a second at most, and none twice in a row. */
export async function startPaymentNotices(
  logFile: string,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  let previous: string | undefined;

  function sayNewest(lines: readonly string[]): void {
    const line = lines.findLast((one) => NOTICE.test(one));
    if (line === undefined) return;
    const { msg, problem } = JSON.parse(line) as { msg: string; problem: string };
    if (problem === previous) return;
    previous = problem;
    say(`payment: ${msg}`);
    say(`    ${problem}`);
  }

  await followLog(logFile, sayNewest, signal);
}
