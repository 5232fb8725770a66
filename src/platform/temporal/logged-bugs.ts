/** Finds the bugs in workflow and activity code among the SDK's warnings, which look like those of an outage. */
import { OUTDATED_RUN } from '../../saga/internal/index.ts';
import { headlineOf, isProgrammingError, ownFramesOf, stackOf } from '../../util/stack-trace.ts';

export interface Bug {
  readonly kind: 'workflow' | 'activity';
  /** The error's type and message. */
  readonly headline: string;
  readonly frames: readonly string[];
}

/** The fields of the SDK's log entries that are read here. */
export interface LoggedFields {
  readonly error?: unknown;
  /** A failure in Rust's debug notation. */
  readonly failure?: string;
}

export function bugIn(message: string, fields: LoggedFields): Bug | undefined {
  const stack = stackOf(fields.error);
  const found = (kind: Bug['kind'], trace: string): Bug | undefined =>
    trace.includes(OUTDATED_RUN)
      ? undefined
      : { kind, headline: headlineOf(trace), frames: ownFramesOf(trace) };
  // The SDK's native code reports any failed task, also one that does not replay, but only at its first attempt.
  if (message === 'Failing workflow task') {
    const { failure = '' } = fields;
    return found('workflow', textIn(failure, 'stack_trace') || textIn(failure, 'message'));
  }
  // Temporal's own failures end a workflow on purpose. Any other error fails only the task, at each attempt.
  if (message === 'Workflow failed' && /^\w*Error\b/.test(headlineOf(stack)))
    return found('workflow', stack);
  if (message === 'Activity failed' && isProgrammingError(stack)) return found('activity', stack);
  return undefined;
}

function textIn(failure: string, field: string): string {
  const [, quoted = ''] =
    new RegExp(String.raw`\b${field}: "((?:[^"\\]|\\.)*)"`).exec(failure) ?? [];
  return quoted.replaceAll(/\\([n"'\\])/g, (_, escaped: string) =>
    escaped === 'n' ? '\n' : escaped,
  );
}
