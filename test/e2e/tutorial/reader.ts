import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../support/build.ts';
import { startProcess } from '../../support/process.ts';
import type { TestProcess } from '../../support/process.ts';
import { blocksOf } from '../../support/shell.ts';

/** The first `npm start` of a clone builds it. */
const START_MS = 200_000;

/** The shell blocks of a page, in their order. @param from the heading to begin at. */
export function openTutorial(file: string, from = '# ') {
  const page = readFileSync(join(ROOT, file), 'utf8');
  assert.ok(page.includes(from));
  const blocks = [...blocksOf(page.slice(page.indexOf(from)))];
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
