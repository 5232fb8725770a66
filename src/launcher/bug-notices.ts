/** Repeats in the terminal the bugs in workflows and activities. The worker itself writes only to its log file. */
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import { fileURLToPath } from 'node:url';
import { bugIn } from '../platform/temporal/logged-bugs.ts';
import type { LoggedFields } from '../platform/temporal/logged-bugs.ts';
import { followLog } from './follow-log.ts';

const WARNING = '{"level":40,';

const TITLES = { workflow: 'A workflow task fails', activity: 'An activity has a bug' };

const ADVICE = {
  workflow: [
    'Its order waits until the code is fixed, or matches its history again.',
    'To give it up, find it with "npx order-saga list --status processing", and run "npx order-saga cancel ORDER_ID".',
  ],
  activity: ['It is retried. A step that still fails at its deadline cancels the order.'],
};

/** Follows the log until the signal aborts. Temporal repeats what fails, so each bug is printed once per worker process. */
export function startBugNotices(
  logFile: string,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const printed = new Set<string>();

  function sayIfNew(line: string): void {
    const entry = JSON.parse(line) as LoggedFields & { msg: string; pid: number };
    const bug = bugIn(entry.msg, entry);
    if (bug === undefined) return;
    const { kind, headline, frames } = bug;
    // A message may name the order, or an event's number.
    const identity = [entry.pid, headline.replaceAll(/\w*\d\w*/g, ''), frames[0]].join();
    if (printed.has(identity)) return;
    printed.add(identity);
    say(`${TITLES[kind]}: ${headline}`);
    for (const more of [...frames.map(inSource), ...ADVICE[kind]]) say(`    ${more}`);
  }

  return followLog(
    logFile,
    (lines) => lines.filter((line) => line.startsWith(WARNING)).forEach(sayIfNew),
    signal,
  );
}

/** Maps a frame in `dist` to its `.ts` file. With `--enable-source-maps`, the worker would pay for that at every error. */
function inSource(frame: string): string {
  return frame.replace(/(file:\S+\.js):(\d+):(\d+)/, (place, url: string, line, column) => {
    try {
      const map = JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8')) as SourceMapPayload;
      const origin = new SourceMap(map).findOrigin(Number(line), Number(column));
      if (!('fileName' in origin)) return place;
      return `${fileURLToPath(new URL(origin.fileName, url))}:${origin.lineNumber}:${origin.columnNumber}`;
    } catch {
      // The package has no source maps.
      return place;
    }
  });
}
