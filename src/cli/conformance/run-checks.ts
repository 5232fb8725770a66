import { messageOf } from './message-of.js';
import type { Check } from './rounds.js';

export interface Finding {
  readonly clause: string;
  readonly promises: string;
  /** Null where it was not tried. */
  readonly isKept: boolean | null;
  /** What was seen instead; where the clause is kept, what was not looked at, if anything; why it was not tried. */
  readonly seen?: string;
}

/** Tries one clause after the other: a race that one makes must not disturb the next. */
export async function runChecks(
  checks: readonly Check[],
  onFinding: (finding: Finding) => void = () => undefined,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  for (const check of checks) {
    const { clause, promises } = check;
    const finding = { clause, promises, ...(await resultOf(check)) };
    findings.push(finding);
    onFinding(finding);
  }
  return findings;
}

async function resultOf({ rounds, run }: Check): Promise<Pick<Finding, 'isKept' | 'seen'>> {
  if (rounds === 0) return { isKept: null, seen: 'not tried: it needs a --refused-body' };
  try {
    const notSeen = await run();
    return { isKept: true, ...(notSeen !== undefined && { seen: `not checked: ${notSeen}` }) };
  } catch (error) {
    return { isKept: false, seen: messageOf(error) };
  }
}
