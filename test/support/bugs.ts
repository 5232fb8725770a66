/** Ends the run at a bug in a workflow or an activity. Temporal would repeat it until each test's timeout. */
import type { Bug } from '../../src/platform/temporal/logged-bugs.ts';
import { failAndExit } from './runner.ts';

const expected: RegExp[] = [];

/** Allows a bug that a test plants. That lasts for the whole run, because its workflow may outlive the test. */
export function expectBug(...messages: RegExp[]): void {
  expected.push(...messages);
}

export function reportBug({ kind, headline, frames }: Bug): void {
  if (expected.some((message) => message.test(headline))) return;
  const error = new Error(`A bug in ${kind} code has ended this run: ${headline}`);
  error.stack = [`Error: ${error.message}`, ...frames].join('\n    ');
  failAndExit(error);
}
