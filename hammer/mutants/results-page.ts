/** The text of hammer/mutants.md. */
import type { Mutant } from './mutant.ts';

const HEADING = `# Mutants

\`npm run hammer -- mutants\` writes this file. [mutants.ts](mutants/mutants.ts) lists the bugs. A result names the test that failed, or
the hammer's broken [invariants](checks/violation.ts).`;

export interface Verdict {
  readonly result: 'caught' | 'survived' | 'could not be tried';
  /** The broken invariants, or the test that failed. */
  readonly by?: string;
}

/** By the mutant's name. */
export type Verdicts = Readonly<Record<string, Verdict | undefined>>;

export function textOf({ result, by }: Verdict): string {
  return by === undefined ? result : `${result}: ${by}`;
}

/** A mutant without a verdict keeps its result from `earlierPage`, because a fresh clone has no verdicts. */
export function resultsPage(
  mutants: readonly Pick<Mutant, 'name' | 'mistake'>[],
  verdicts: Verdicts,
  earlierPage: string,
): string {
  const earlier = resultsIn(earlierPage);
  const rows = mutants.map(({ name, mistake }) => {
    const verdict = verdicts[name];
    const result = verdict?.result === undefined ? earlier.get(name) : textOf(verdict);
    return `| ${name} | ${mistake} | ${result ?? 'not tried yet'} |`;
  });
  const table = ['| Mutant | False assumption | Result |', '| --- | --- | --- |', ...rows];
  return `${HEADING}\n\n${table.join('\n')}\n`;
}

function resultsIn(page: string): ReadonlyMap<string, string> {
  const rows = [...page.matchAll(/^\|(.+?)\|.+?\|(.+)\|$/gm)];
  return new Map(rows.map(([, name = '', result = '']) => [name.trim(), result.trim()]));
}
