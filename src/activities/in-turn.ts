import { Context } from '@temporalio/activity';
import {
  ApplicationFailure,
  ApplicationFailureCategory,
  ensureApplicationFailure,
} from '@temporalio/common';
import { REPORT_MARGIN_MS } from '../domain/limits.js';
import { inSpan } from '../platform/tracing/tracing.js';

/** A call as data: which activity, and its input. */
export interface PlannedCall {
  readonly activity: string;
  readonly input: unknown;
}

/** How a planned call ended; a failure is what it would have thrown as an activity of its own. */
export type CallResult = Pick<PlannedCall, 'activity'> &
  ({ readonly value: unknown } | { readonly failure: CallFailure });

interface CallFailure {
  readonly type: string;
  readonly message: string;
  readonly details: unknown[];
}

/** What an activity that was given further calls returns beside its own result. */
export interface FurtherResults {
  /** Of the calls that were made, in their order: only the last may be a failure. */
  readonly further?: readonly CallResult[];
  /** That no cancel is looked for after them. Older results don't say so, and are followed by a look. */
  readonly goesOn?: true;
}

type Activity = (input: unknown) => Promise<unknown>;

/** By activity: whether it came out as whoever planned the further calls has assumed. Without an entry it does. */
export type AsPlanned = Readonly<Record<string, (input: never, result: never) => boolean>>;

/** Lets each activity take a list of further calls, which it makes in turn once its own is done, as was assumed. */
export function inTurn<T extends object>(activities: T, asPlanned: AsPlanned = {}): T {
  const byName = new Map<string, Activity>(Object.entries(activities));
  const goingOn =
    (name: string, activity: Activity) =>
    async (input: unknown, next: readonly PlannedCall[] = []): Promise<unknown> => {
      const wholeMs = timeLeftMs();
      const own = await activity(input);
      const isAsPlanned = asPlanned[name]?.(input as never, own as never) ?? true;
      if (next.length === 0 || !isAsPlanned) return own;
      const further = await makeInTurn(byName, next, wholeMs / 2);
      return { ...(own as object), further, goesOn: true };
    };
  return Object.fromEntries(
    [...byName].map(([name, activity]) => [name, goingOn(name, activity)]),
  ) as T;
}

/**
 * Stops at the first failure, and where less than `leastMs` is left: a call that is not made here gets an attempt
 * of its own, and must not be cut short because the one before was slow.
 */
async function makeInTurn(
  activities: ReadonlyMap<string, Activity>,
  calls: readonly PlannedCall[],
  leastMs: number,
): Promise<readonly CallResult[]> {
  const results: CallResult[] = [];
  for (const { activity, input } of calls) {
    if (timeLeftMs() < leastMs) break;
    const act = activities.get(activity);
    if (act === undefined) throw new TypeError(`There is no activity ${activity}.`);
    try {
      const value = await inSpan(activity, { isRefusal }, () => act(input));
      results.push({ activity, value });
    } catch (error) {
      const { type, message, details } = ensureApplicationFailure(error);
      const failure = { type: type ?? 'Error', message, details: details ?? [] };
      return [...results, { activity, failure }];
    }
  }
  return results;
}

const isRefusal = (error: unknown): boolean =>
  error instanceof ApplicationFailure && error.category === ApplicationFailureCategory.BENIGN;

const begun = new WeakMap<Context, number>();

/** What is left of the time limit that all calls of this activity share, less the margin to report in. */
export function timeLeftMs(): number {
  const context = Context.current();
  const now = performance.now();
  const since = begun.get(context) ?? now;
  begun.set(context, since);
  return Math.round(context.info.startToCloseTimeoutMs - REPORT_MARGIN_MS - (now - since));
}
