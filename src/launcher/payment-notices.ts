/** Repeats in the terminal why payments fail. The payment service itself writes only to its log file. */
import { followLog } from './follow-log.ts';

/** The log entries of src/services/payment/adapter/health.ts. */
const NOTICE = /"reason":"(?:invalid-request|account-fault)"/;

/** Stripe's SDK adds this to an error's message, and each retry has another. */
const REQUEST_ID = /\[req_\w+\]/;

/** Follows the log from its current end until the signal aborts. It prints one notice a second at most. */
export function startPaymentNotices(
  logFile: string,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  return followLog(logFile, noticePrinter(say), signal);
}

/** Returns the function that prints the newest notice among a log's new lines, unless its cause is the last one printed. */
export function noticePrinter(say: (line: string) => void): (lines: readonly string[]) => void {
  let previous: string | undefined;
  return (lines) => {
    const line = lines.findLast((one) => NOTICE.test(one));
    if (line === undefined) return;
    const { msg, problem } = JSON.parse(line) as { msg: string; problem: string };
    const cause = problem.replace(REQUEST_ID, '');
    if (cause === previous) return;
    previous = cause;
    say(`payment: ${msg}`);
    say(`    ${problem}`);
  };
}
