/**
 * Generates the list of final outcomes in docs/api.md. `npm run docs:errors` runs it. The API's other problems are
 * only in its OpenAPI document and at `/problems/<slug>`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isOutcome } from '../../../src/api/openapi/problem-documents.ts';
import { ALL_PROBLEMS } from '../../../src/api/problems.ts';
import { REFUND_FAILED } from '../../../src/orders/refund-responses.ts';

const MARKED_LIST = /(?<=<!-- outcomes -->).*(?=<!-- \/outcomes -->)/s;

const urlOf = (page: string): URL => new URL(`../../../docs/${page}`, import.meta.url);
export const readPage = (page: string): string => readFileSync(urlOf(page), 'utf8');

/** docs/api.md with its list generated again. */
export function generateApiPage(): string {
  const page = readPage('api.md');
  if (!MARKED_LIST.test(page)) throw new Error('api.md has no markers for the list "outcomes".');
  const list = [...ALL_PROBLEMS.values()]
    .filter(({ slug }) => isOutcome(slug) || slug === REFUND_FAILED.slug)
    .toSorted((one, other) => one.status - other.status || one.slug.localeCompare(other.slug))
    .map(({ slug, status, title }) => `- \`${status} ${slug}\`: ${title}.`)
    .join('\n');
  return page.replace(MARKED_LIST, () => `\n\n${list}\n\n`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  writeFileSync(urlOf('api.md'), generateApiPage());
}
