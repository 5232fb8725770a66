import assert from 'node:assert/strict';
import { bugIn } from '../../../src/platform/temporal/logged-bugs.ts';

const FRAME = 'at placeOrder (/app/src/workflows/place-order.ts:17:25)';
const stackOf = (headline: string) =>
  [headline, 'at parse (/app/node_modules/a/b.js:1:1)', FRAME, 'at run (node:vm:149:12)'].join(
    '\n    ',
  );

describe('a warning of the Temporal SDK', () => {
  it('gives the same bug in both reports of a failed workflow task', () => {
    const headline = 'TypeError: "a\\n" is wrong';
    const stack = `/app/dist/workflow-bundle.js:7053\n  throw error;\n  ^\n\n${stackOf(headline)}`;
    const failure = `Failure { message: "x", stack_trace: ${JSON.stringify(stack)}, cause: None }`;
    const bug = { kind: 'workflow', headline, frames: [FRAME] };

    assert.deepEqual(bugIn('Workflow failed', { error: { stack } }), bug);
    assert.deepEqual(bugIn('Failing workflow task', { failure }), bug);
  });

  it('names the workflow’s line if the library has thrown, as for a misspelt step', () => {
    const inner = [1, 2, 3, 4, 5].map(
      (line) => `at step (/app/src/saga/workflow/saga.ts:${line}:1)`,
    );
    const stack = ['TypeError: no step', ...inner, FRAME].join('\n    ');

    assert.equal(bugIn('Workflow failed', { error: { stack } })?.frames.at(-1), FRAME);
  });

  it('gives the message of a history that does not replay', () => {
    const failure = 'Failure { message: "Nondeterminism error", source: "", stack_trace: "" }';

    assert.equal(bugIn('Failing workflow task', { failure })?.headline, 'Nondeterminism error');
  });

  for (const [message, headline, kind] of [
    ['Activity failed', 'ReferenceError: a is not defined', 'activity'],
    ['Activity failed', 'TypeError: fetch failed', undefined],
    ['Activity failed', 'Error: connect ECONNREFUSED', undefined],
    ['Activity failed', 'ApplicationFailure: /charges returned 503', undefined],
    ['Workflow failed', 'ActivityFailure: Activity task failed', undefined],
  ] as const) {
    it(`is ${kind ? 'a' : 'no'} bug: ${message} with ${headline}`, () => {
      assert.equal(bugIn(message, { error: { stack: stackOf(headline) } })?.kind, kind);
    });
  }
});
