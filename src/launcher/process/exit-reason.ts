import type { Child } from './child.ts';

/** pino's level of a fatal line. */
const FATAL = 60;

/** This many lines are enough for an error message and its advice. The log file has the rest. */
const LINES = 3;

/** Why a process exited: its fatal log entry or else its last lines, followed by the path of its log. */
export async function exitReason(child: Child): Promise<readonly string[]> {
  const lines = (await child.output()).split('\n').filter((line) => line.trim() !== '');
  const fatal = lines.map(fatalMessage).findLast((message) => message !== undefined);
  const reason = fatal === undefined ? lines.slice(-LINES) : [fatal];
  return [...reason, `see ${child.logFile}`];
}

function fatalMessage(line: string): string | undefined {
  try {
    const event = JSON.parse(line) as { level?: number; msg?: string; err?: { message?: string } };
    if (event.level !== FATAL) return undefined;
    return [event.msg, event.err?.message].filter((text) => text !== undefined).join(': ');
  } catch {
    return undefined;
  }
}
