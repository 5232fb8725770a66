import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../support/build.js';
import { blocksOf } from '../../support/shell.js';
import { until } from '../../support/until.js';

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
export function openTerminal(command: string, cwd: string, env: NodeJS.ProcessEnv) {
  const child = spawn('sh', ['-c', command], {
    cwd,
    env,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  }
  const says = (text: string): Promise<void> =>
    until(() => {
      if (child.exitCode !== null) throw new Error(`${command} ended:\n${output}`);
      return output.includes(text);
    }, START_MS);
  return { child, says };
}

/** Simulates Ctrl-C in the process's terminal. */
export async function stop(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null || child.pid === undefined) return;
  const ended = once(child, 'close');
  process.kill(-child.pid, 'SIGINT');
  await ended;
}
