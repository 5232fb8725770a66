import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../support/build.js';
import { startProcess } from '../../support/process.js';
import type { TestProcess } from '../../support/process.js';
import { blocksOf } from '../../support/shell.js';

/** The first `npm start` of a clone builds it. */
const START_MS = 200_000;

const LAST_SECTION = '\n## Add a step to the order saga\n';

/** The shell blocks of one part of the tutorial, in their order. The two parts together are the whole page. */
export function openTutorial(part: 'new saga' | 'added step') {
  const page = readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8');
  const at = page.indexOf(LAST_SECTION);
  assert.notEqual(at, -1);
  const blocks = [...blocksOf(part === 'new saga' ? page.slice(0, at) : page.slice(at))];
  return {
    /** Returns the next block, which must match `expected`. */
    take: (expected: RegExp): string => {
      const block = blocks.shift() ?? '';
      assert.match(block, expected);
      return block;
    },
    left: (): readonly string[] => blocks,
  };
}

/** Starts a command in its own process group, as a separate terminal would. */
export function openTerminal(command: string, cwd: string, env: NodeJS.ProcessEnv): TestProcess {
  const terminal = startProcess('sh', ['-c', command], { cwd, env, detached: true });
  return { ...terminal, prints: (text) => terminal.prints(text, START_MS) };
}

/** Simulates Ctrl-C in the process's terminal. */
export async function stop({ child, pid, exitCode }: TestProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  process.kill(-pid, 'SIGINT');
  await exitCode;
}
