import { once } from 'node:events';
import { stopOnSignal } from '../../launcher/process/stop-on-signal.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { Context } from '../command.ts';
import { EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { countsInWords } from '../evidence/counts.ts';
import type { Terminal } from '../terminal.ts';
import { SCENARIOS } from './scenarios.ts';
import { createSession } from './session.ts';
import type { Tally } from './session.ts';
import { startDemoStack } from './stack.ts';
import type { DemoStack } from './stack.ts';

export interface DemoOptions {
  readonly keep?: boolean;
}

/** `demo`: starts a stack, runs the scenarios on it, and stops it. */
export async function demo({ env, terminal }: Context, { keep }: DemoOptions): Promise<ExitCode> {
  const { out, note, paint } = terminal;
  const startedAt = Date.now();
  const elapsed = (): string => `${((Date.now() - startedAt) / 1_000).toFixed(0)} s`;
  const interrupted = stopOnSignal(note);
  out(paint('bold', 'Order Saga: an order happens exactly once in effect.'));
  let stack: DemoStack | undefined;
  try {
    stack = await startDemoStack({ env, say: note, interrupted });
    note(`Ready after ${elapsed()}.`);
    const { session, tally } = createSession(stack, terminal);
    for (const scenario of SCENARIOS) {
      interrupted.throwIfAborted();
      await scenario(session);
    }
    const exitCode = report(terminal, tally(), elapsed());
    if (keep === true) {
      const { api, stackFolder = '' } = stack.deployment;
      out(`The stack stays until ctrl-c: ${api}/`);
      out(`  DATA_DIR=${stackFolder} npx order-saga list`);
      if (!interrupted.aborted) await once(interrupted, 'abort');
    }
    return exitCode;
  } catch (error) {
    if (interrupted.aborted) return EXIT.interrupted;
    note(reasonOf(error));
    return EXIT.failed;
  } finally {
    await stack?.close();
  }
}

function report({ out, paint }: Terminal, { wrong, total }: Tally, elapsed: string): ExitCode {
  out('');
  for (const line of wrong) out(paint('red', `WRONG: ${line}`));
  const summary = `${countsInWords(total)}, in ${elapsed}`;
  out(
    wrong.length === 0
      ? paint('green', `Every count is right: ${summary}.`)
      : paint('red', `${wrong.length} WRONG: ${summary}.`),
  );
  return wrong.length === 0 ? EXIT.done : EXIT.failed;
}
