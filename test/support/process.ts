/** How tests run other programs. */
import { spawn } from 'node:child_process';
import type { ChildProcessWithoutNullStreams, SpawnOptionsWithoutStdio } from 'node:child_process';
import { until } from './until.ts';
import type { Condition } from './until.ts';

export interface TestProcess {
  readonly child: ChildProcessWithoutNullStreams;
  readonly pid: number;
  /** Both streams so far, in order of arrival. */
  readonly output: () => string;
  readonly stdout: () => string;
  readonly stderr: () => string;
  /** Resolves once the process has exited and its streams have closed. Null after a signal or a failed spawn. */
  readonly exitCode: Promise<number | null>;
  /** Waits for a condition. @throws Error with the output, if the process ends first or the wait times out. */
  readonly waitUntil: (condition: Condition) => Promise<void>;
  /** Waits in the same way for a text in the output. */
  readonly prints: (text: string, timeoutMs?: number) => Promise<void>;
  /** Signals the process unless it has exited, and waits for its exit. */
  readonly stop: (signal?: NodeJS.Signals) => Promise<void>;
}

export interface Finished {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
  readonly output: string;
}

/** Starts a program and collects its output. With `detached` it gets its own process group, as in a terminal. */
export function startProcess(
  command: string,
  args: readonly string[],
  options: SpawnOptionsWithoutStdio = {},
): TestProcess {
  const child = spawn(command, args, options);
  const texts = { stdout: '', stderr: '', output: '' };
  const collect = (stream: 'stdout' | 'stderr', text: string): void => {
    texts[stream] += text;
    texts.output += text;
  };
  for (const stream of ['stdout', 'stderr'] as const) {
    child[stream].setEncoding('utf8').on('data', (text: string) => collect(stream, text));
  }
  child.on('error', ({ message }) => collect('stderr', message));
  let hasEnded = false;
  const exitCode = new Promise<number | null>((resolve) => {
    child.once('close', (code) => {
      hasEnded = true;
      resolve(child.pid === undefined ? null : code);
    });
  });

  async function waitFor(what: string, condition: Condition, timeoutMs?: number): Promise<void> {
    await until(async () => {
      const isLastChance = hasEnded;
      if (await condition()) return true;
      if (isLastChance) throw new Error(`It ended with ${child.exitCode ?? child.signalCode}.`);
      return false;
    }, timeoutMs).catch((cause: unknown) => {
      const line = [command, ...args].join(' ');
      throw new Error(`Waiting for ${what} from "${line}": ${String(cause)}\n${texts.output}`, {
        cause,
      });
    });
  }

  return {
    child,
    pid: child.pid ?? Number.NaN,
    output: () => texts.output,
    stdout: () => texts.stdout,
    stderr: () => texts.stderr,
    exitCode,
    waitUntil: (condition) => waitFor(condition.toString(), condition),
    prints: (text, timeoutMs) => waitFor(`"${text}"`, () => texts.output.includes(text), timeoutMs),
    stop: async (signal = 'SIGTERM') => {
      // Not `exitCode`: a child of the process may keep its streams open.
      if (child.kill(signal)) await new Promise((resolve) => child.once('exit', resolve));
    },
  };
}

/** Runs a program to its end, without input. */
export async function runProcess(
  command: string,
  args: readonly string[],
  options?: SpawnOptionsWithoutStdio,
): Promise<Finished> {
  const { child, exitCode, stdout, stderr, output } = startProcess(command, args, options);
  child.stdin.destroy();
  return { exitCode: await exitCode, stdout: stdout(), stderr: stderr(), output: output() };
}

/** Runs a program that must succeed. @throws Error with its output if it fails. */
export async function execute(
  command: string,
  args: readonly string[],
  options?: SpawnOptionsWithoutStdio,
): Promise<Finished> {
  const finished = await runProcess(command, args, options);
  if (finished.exitCode === 0) return finished;
  const line = [command, ...args].join(' ');
  throw new Error(
    `"${line}" ended with ${finished.exitCode ?? 'no exit code'}:\n${finished.output}`,
  );
}
