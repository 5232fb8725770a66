import { reasonOf } from '../../util/reason-of.ts';
import { isTimeout, TIMEOUT_ADVICE } from './timeouts.ts';

/** The result of one check. `fail` means that orders cannot be processed correctly. */
export interface Check {
  readonly name: string;
  readonly state: 'ok' | 'warn' | 'fail';
  readonly detail: string;
  /** What to do, if anything. */
  readonly todo?: string;
  /** The report leaves it out. */
  readonly isSkipped?: true;
}

export type Result = Omit<Check, 'name'>;

export const ok = (detail: string): Result => ({ state: 'ok', detail });
export const warn = (detail: string, todo: string): Result => ({ state: 'warn', detail, todo });
export const fail = (detail: string, todo: string): Result => ({ state: 'fail', detail, todo });

/** Thrown if a check cannot run, for a reason that another line of the report gives. */
export class Skipped extends Error {}

/** Runs one check. If it throws, it fails with the advice in `todo`, unless it has only timed out. */
export async function check(
  name: string,
  todo: string,
  inspect: () => Promise<Result>,
): Promise<Check> {
  try {
    return { name, ...(await inspect()) };
  } catch (error) {
    if (error instanceof Skipped)
      return { name, state: 'fail', detail: 'not checked', isSkipped: true };
    return { name, ...fail(reasonOf(error), isTimeout(error) ? TIMEOUT_ADVICE : todo) };
  }
}
