import { readFileSync } from 'node:fs';

/** A test that test/guarantees.md names as the proof of a guarantee. */
export interface NamedTest {
  /** The guarantee. */
  readonly heading: string;
  readonly file: string;
  /** The title of a test, or of a suite whose tests must all pass. */
  readonly title: string;
}

/** @throws Error if a list entry is not of the form `` `test/file.test.ts` › title ``. */
export function namedTests(): readonly NamedTest[] {
  return readFileSync(new URL('../guarantees.md', import.meta.url), 'utf8')
    .split(/^## /m)
    .flatMap(testsOfSection);
}

function testsOfSection(section: string): NamedTest[] {
  const [heading = '', ...lines] = section.split('\n');
  return lines
    .filter((line) => line.startsWith('- '))
    .map((line) => {
      const [, file, title] = /^- `(test\/[^`]+)` › (.+)$/.exec(line) ?? [];
      if (file === undefined || title === undefined) {
        throw new Error(`This entry of test/guarantees.md names no test: ${line}`);
      }
      return { heading, file, title };
    });
}
