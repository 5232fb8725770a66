/** What an activity returns while its result depends on an outside event. */
export interface Pending {
  readonly sagaPending: true;
}

/**
 * Says that a step with `wait` has no result yet. The workflow calls the activity again under the same key.
 *
 * @param details go into the history, so they must hold no secret. See the step's `details`.
 * @example
 * if (review.status === 'open') return pending();
 */
export const pending = (details: object = {}): Pending => ({ ...details, sagaPending: true });

/** Whether an activity's result came from `pending()`. */
export const isPending = (result: unknown): result is Pending =>
  (Object(result) as Partial<Pending>).sagaPending === true;
