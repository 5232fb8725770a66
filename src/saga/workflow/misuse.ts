/** Says which mistake in a workflow has led to a call at the wrong time. */
import type { Failure } from './step-runs.ts';

export type Phase =
  | { readonly is: 'running' | 'broken' }
  | { readonly is: 'in a step'; readonly step: string }
  | { readonly is: 'committed'; readonly result: unknown }
  /** `step` is absent after a cancel or a `reject`. */
  | ({ readonly is: 'failed' | 'aborted'; readonly step?: string } & Failure)
  | { readonly is: 'compensated'; readonly reason: string };

const SHAPE =
  'Await each step and commit() in try, call abort(error) in catch, and await compensate() in finally.';

/** Makes the error for a call at the wrong time. @param call such as `step("hotel")` or `commit()`. */
export const misuse = (workflow: string, call: string, phase: Phase): TypeError =>
  new TypeError(`${workflow} called ${call} ${mistakeOf(call, phase)}`);

function mistakeOf(call: string, phase: Phase): string {
  const isStep = /^(step|all)\(/.test(call);
  const isEnding = /^(compensate|finish)\(/.test(call);
  if (phase.is === 'in a step') {
    const advice = isStep ? ' To run steps in parallel, use saga.all, not Promise.all.' : '';
    return `while the step "${phase.step}" was still running. Await each step.${advice}`;
  }
  if (phase.is === 'committed') {
    return `after the commit.${isStep ? ' Declare work that follows it in `afterCommit`.' : ''}`;
  }
  if (phase.is === 'running') return `without commit() or abort(error). ${SHAPE}`;
  if (phase.is !== 'failed' || isEnding) return `after the saga had failed. ${SHAPE}`;
  return phase.step === undefined
    ? 'after it had caught a cancel or a reject(). Let that error propagate.'
    : `after it had caught the failure of the step "${phase.step}". ` +
        'Let that error propagate, or declare the step with `optional: true` to go on without it.';
}
