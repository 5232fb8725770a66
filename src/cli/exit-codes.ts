/** Scripts depend on these numbers, so they never change. */
export const EXIT = {
  done: 0,
  /** The order was cancelled, the refund failed, or a standalone command failed. */
  failed: 1,
  usage: 2,
  rejected: 3,
  unreachable: 4,
  /** `explain` or `audit` found a contradiction, or a `doctor` check failed. */
  checkFailed: 5,
  /** The order or refund is still running. */
  unfinished: 6,
  /** The command succeeded, but a write to standard output failed. */
  unwritten: 7,
  interrupted: 130,
} as const;
export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

export const EXIT_CODES_HELP = `
Exit codes:
  0    done; for submit and watch: the order is confirmed; for refund: it has succeeded
  1    the order was cancelled, for example because it was declined or out of stock; or the refund failed
  2    usage error: the command line or the environment is invalid
  3    the API rejected the request, or there is no such order or key
  4    the API, Postgres, Temporal or a service is unreachable; nothing is lost, try again
  5    explain or audit found a contradiction, or a doctor check failed
  6    the order or refund is still running: its payment is pending, or the wait timed out
  7    the command succeeded, but its output could not be written
  130  interrupted by ctrl-c; an order or refund that was sent keeps running`;

/** An expected failure. The CLI prints its message without a stack trace. */
export class CommandFailure extends Error {
  readonly exitCode: ExitCode;
  /** What to do next. */
  readonly todo: string | undefined;
  /** The problem document, if the server returned one. */
  readonly problem: Readonly<Record<string, unknown>> | undefined;

  constructor(
    exitCode: ExitCode,
    message: string,
    more: { readonly todo?: string; readonly problem?: Readonly<Record<string, unknown>> } = {},
  ) {
    super(message);
    this.name = 'CommandFailure';
    this.exitCode = exitCode;
    this.todo = more.todo;
    this.problem = more.problem;
  }
}

export const usageError = (message: string, todo?: string): CommandFailure =>
  new CommandFailure(EXIT.usage, message, todo === undefined ? {} : { todo });
