import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import type { Results } from '../results.ts';
import { ROOT } from '../systems/system.ts';
import { ratiosSection } from './ratios.ts';
import { sizingSection } from './sizing.ts';
import { resultsSection } from './tables.ts';

export interface Page {
  readonly path: string;
  /** The generated parts, by the name of their markers. */
  readonly sections: Readonly<Record<string, (results: Results) => string>>;
}

export const SUMMARY: Page = {
  path: join(ROOT, 'docs/performance.md'),
  sections: { sizing: ({ rows }) => sizingSection(rows), ratios: ratiosSection },
};

export const DETAILS: Page = {
  path: join(ROOT, 'bench/README.md'),
  sections: { results: resultsSection },
};

/** Writes the generated parts of both pages. */
export async function writeReport(results: Results): Promise<void> {
  for (const page of [SUMMARY, DETAILS]) {
    const { path } = page;
    const text = fillPage(page, await readFile(path, 'utf8'), results);
    await writeFile(path, await format(text, { ...(await resolveConfig(path)), filepath: path }));
  }
}

/** @throws Error if the text lacks a pair of markers. */
export function fillPage({ path, sections }: Page, text: string, results: Results): string {
  return Object.entries(sections).reduce((page, [name, section]) => {
    const [begin, end] = [`<!-- ${name}:begin -->`, `<!-- ${name}:end -->`];
    const [from, to] = [page.indexOf(begin), page.indexOf(end)];
    if (from < 0 || to < from) throw new Error(`${path} lacks ${begin} and ${end}.`);
    return [page.slice(0, from + begin.length), section(results), page.slice(to)].join('\n\n');
  }, text);
}
