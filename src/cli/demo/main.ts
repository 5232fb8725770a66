/** Process: `order-saga demo`. Tells in the terminal what Order Saga promises, on a stack that it starts and stops. */
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { processEnvironment } from '../../platform/config.js';
import { reasonOf } from '../../saga/common/index.js';
import { countsInWords } from '../explain/counts.js';
import { createTerminal } from '../terminal.js';
import type { Terminal } from '../terminal.js';
import { stopOnSignal } from '../../launcher/stop-on-signal.js';
import { HELP } from './help.js';
import { SCENES } from './scenarios.js';
import { openStage } from './stack.js';
import type { Stage } from './stack.js';
import { createTeller } from './session.js';

const terminal = createTerminal(process, false);
const started = Date.now();
const interrupted = stopOnSignal(terminal.note);
process.exit(await main());

async function main(): Promise<number> {
  const values = optionsOf(process.argv.slice(2));
  if (values === undefined || values.help === true) {
    process.stdout.write(HELP);
    return values === undefined ? 2 : 0;
  }
  terminal.out(terminal.paint('bold', 'Order Saga: an order happens exactly once in effect.'));
  terminal.note('Starting Postgres, Temporal, payment, inventory, a worker and the API …');
  let stage: Stage | undefined;
  try {
    stage = await openStage({ env: processEnvironment(), say: terminal.note, interrupted });
    const exitCode = await tell(stage, terminal);
    if (values.keep === true) await stay(stage);
    return exitCode;
  } catch (error) {
    if (interrupted.aborted) return 130;
    terminal.note(reasonOf(error));
    return 1;
  } finally {
    await stage?.close();
  }
}

/** @returns undefined where they are not understood. */
function optionsOf(args: string[]) {
  try {
    const options = { keep: { type: 'boolean' }, help: { type: 'boolean', short: 'h' } } as const;
    return parseArgs({ args, options }).values;
  } catch {
    return undefined;
  }
}

async function tell(stage: Stage, { out, paint, note }: Terminal): Promise<number> {
  note(`Ready after ${seconds()} s.`);
  const { teller, tally } = createTeller(stage, terminal);
  for (const scene of SCENES) {
    interrupted.throwIfAborted();
    await scene(teller);
  }
  const { wrong, total } = tally();
  out('');
  for (const line of wrong) out(paint('red', `WRONG: ${line}`));
  const told = `${countsInWords(total)}, in ${seconds()} s`;
  out(
    wrong.length === 0
      ? paint('green', `Every count is right: ${told}.`)
      : paint('red', `${wrong.length} WRONG: ${told}.`),
  );
  return wrong.length === 0 ? 0 : 1;
}

async function stay({ surroundings }: Stage): Promise<void> {
  terminal.out(`The stack stays until ctrl-c: ${surroundings.api}/`);
  terminal.out(`  DATA_DIR=${surroundings.stackFolder ?? ''} npx order-saga list`);
  if (!interrupted.aborted) await once(interrupted, 'abort');
}

function seconds(): string {
  return ((Date.now() - started) / 1_000).toFixed(0);
}
