/** Which errors of a service are final, so that a retry would change nothing. */

/** 4xx statuses that do not say whether the call took effect, or that an operator can fix. */
const RETRIED_STATUSES = new Set([401, 403, 407, 408, 421, 425, 429]);

export const isDefiniteStatus = (status: number): boolean =>
  status >= 400 && status < 500 && !RETRIED_STATUSES.has(status);

/** @param problem the type of the service's own problem document. Any other 409 means that a call is in flight. */
export const isDefiniteProblem = (status: number, problem: string): boolean =>
  isDefiniteStatus(status) &&
  (status !== 409 || problem === 'idempotency-key-reused' || problem.endsWith('-voided'));

/** The same from a step's last error, such as "/refunds returned 422 refund-failed". An order stores only that text. */
export function reportsRejection(lastError: string | undefined): boolean {
  const [, status, problem] =
    / returned (\d{3}) (?!without a problem)(\S+)/.exec(lastError ?? '') ?? [];
  return problem !== undefined && isDefiniteProblem(Number(status), problem);
}
