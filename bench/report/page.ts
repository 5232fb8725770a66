import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import type { Results } from '../results.ts';
import { ROOT } from '../systems/system.ts';
import { sizingSection } from './sizing.ts';
import { resultsSection } from './tables.ts';

export const PAGE = join(ROOT, 'docs/performance.md');

/** Writes the generated parts of docs/performance.md. */
export async function writeReport(results: Results): Promise<void> {
  const page = fillPage(await readFile(PAGE, 'utf8'), results);
  await writeFile(PAGE, await format(page, { ...(await resolveConfig(PAGE)), filepath: PAGE }));
}

/** @throws Error if the page lacks a pair of markers. */
export function fillPage(page: string, results: Results): string {
  const withResults = fill(page, 'bench', resultsSection(results));
  return fill(withResults, 'sizing', sizingSection(results.rows));
}

function fill(page: string, name: string, text: string): string {
  const [begin, end] = [`<!-- ${name}:begin -->`, `<!-- ${name}:end -->`];
  const [from, to] = [page.indexOf(begin), page.indexOf(end)];
  if (from < 0 || to < from) throw new Error(`${PAGE} lacks ${begin} and ${end}.`);
  return [page.slice(0, from + begin.length), text, page.slice(to)].join('\n\n');
}
