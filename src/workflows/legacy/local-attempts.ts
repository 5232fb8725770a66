import {
  ApplicationFailure,
  CancellationScope,
  DeterminismViolationError,
  proxyLocalActivities,
} from '@temporalio/workflow';
import { LOCAL_ATTEMPT_MS, REPORT_MARGIN_MS } from './constants.js';
import type { Activities, CallResult, FurtherResults, Limits, PlannedCall } from './types.js';

/** 300 bytes: Temporal takes 400, in JSON and with an envelope. */
const MAX_SUMMARY_BYTES = 300;

/** A call that an order makes, and what the Web UI says of it. */
export interface OrderCall<T = unknown> {
  readonly summary: string;
  readonly make: (activities: Activities) => Promise<T>;
}

export type LocalAttempts = ReturnType<typeof openLocalAttempts>;

type InTurn = Readonly<
  Record<
    keyof Activities,
    (input: unknown, next: readonly PlannedCall[]) => Promise<FurtherResults>
  >
>;

export const localAttemptMs = ({ stepTimeoutMs, stepDeadlineMs }: Limits): number =>
  Math.min(LOCAL_ATTEMPT_MS, stepTimeoutMs, stepDeadlineMs);

/**
 * The local attempts of an order, as many as go through in one activity: waking the workflow costs more than
 * the calls.
 *
 * The activity is that of the first call, which is told what comes next and says how far it came. Where it says
 * nothing of that, as in the history of an older worker, each call has an activity of its own. So what was
 * recorded decides which way a replay goes, and no order needs a patch marker.
 */
export function openLocalAttempts(limits: Limits) {
  /** Of calls that were made before they were asked for. */
  const ahead: CallResult[] = [];
  let lastGoesOn = false;
  return { attempt, takeMade, takeFailure, isMade, goesOn };

  /**
   * Whether the last call was a local attempt that succeeded: no time to look for a cancel. Where a query was answered
   * meanwhile, a history of SDK 1.24 has the result a task before the workflow heard of it. A replay gets it with
   * that task, and so before a cancel that the run has heard of first.
   */
  function goesOn(): boolean {
    return lastGoesOn;
  }

  /** Makes a call, or throws what it came to where an attempt before has made it. */
  async function attempt<T>(call: OrderCall<T>, next: readonly OrderCall[]): Promise<T> {
    const failure = takeFailure(call);
    lastGoesOn = false;
    if (failure !== undefined) throw failure;
    const { activity, input } = plan(call);
    const activities = proxyLocalActivities<InTurn>({
      startToCloseTimeout: localAttemptMs(limits) + REPORT_MARGIN_MS,
      retry: { maximumAttempts: 1 },
      summary: summaryOf([call, ...next]),
    });
    // Shielded: what it did must be heard, and it is short.
    const {
      further = [],
      goesOn = false,
      ...own
    } = await CancellationScope.nonCancellable(() => activities[activity](input, next.map(plan)));
    ahead.push(...further);
    lastGoesOn = goesOn;
    return own as T;
  }

  /**
   * What a call came to that an attempt before has made; undefined where it was not made, or failed: then it is to be
   * attempted. No promise, as most orders come this way, and the SDK takes the stack of each.
   */
  function takeMade<T>(call: OrderCall<T>): T | undefined {
    const made = firstAhead(call);
    if (made === undefined || 'failure' in made) return undefined;
    ahead.shift();
    return made.value as T;
  }

  /** Whether an attempt has come as far as this call. */
  function isMade(call: OrderCall): boolean {
    const last = ahead.at(-1);
    return last !== undefined && 'value' in last && last.activity === plan(call).activity;
  }

  /** What a call failed with that an attempt before has made; undefined where it was not made, or did not fail. */
  function takeFailure(call: OrderCall): ApplicationFailure | undefined {
    const made = firstAhead(call);
    if (made === undefined || !('failure' in made)) return undefined;
    ahead.shift();
    return ApplicationFailure.create(made.failure);
  }

  function firstAhead(call: OrderCall): CallResult | undefined {
    const [made] = ahead;
    if (made === undefined) return undefined;
    const { activity } = plan(call);
    // Temporal holds the first call of an activity against the history; the others are ours to hold.
    if (made.activity === activity) return made;
    throw new DeterminismViolationError(`${made.activity} was called, and not ${activity}`);
  }
}

/** Asks a call what it would do. */
function plan({ make }: OrderCall) {
  const calls: { activity: keyof Activities; input: unknown }[] = [];
  const recorder = new Proxy({} as Activities, {
    // No promise: the SDK takes the stack of each, which costs more than all the rest here.
    get: (_, activity: keyof Activities) => (input: unknown) => {
      calls.push({ activity, input });
    },
  });
  void make(recorder);
  const [call] = calls;
  if (call === undefined) throw new TypeError('A step calls its activity at once.');
  return call;
}

/** What the Web UI says of the activity that makes these calls. */
export function summaryOf(calls: readonly OrderCall[]): string {
  const text = calls.map(({ summary }) => summary).join(', then ');
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(MAX_SUMMARY_BYTES));
  return text.slice(0, read);
}
