/** Generates the lists of errors in the manual from the problem catalogues. `npm run docs:errors` runs it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { headersOfProblem, isOutcome } from '../../../src/api/openapi/problem-documents.ts';
import { ALL_PROBLEMS } from '../../../src/api/problems.ts';
import { REFUND_FAILED } from '../../../src/orders/refund-responses.ts';
import type { ProblemType } from '../../../src/platform/http/problem.ts';
import { INVENTORY_PROBLEMS } from '../../../src/services/inventory/problems.ts';
import { PAYMENT_PROBLEMS } from '../../../src/services/payment/problems.ts';
import { SERVICE_PROBLEMS } from '../../../src/services/problems.ts';

/** The problems of each list, by the name of its marker in the page. */
type Lists = Readonly<Record<string, readonly ProblemType[]>>;

function adviceFor({ slug, status }: ProblemType): 'outcomes' | 'retry' | 'rejected' {
  if (isOutcome(slug) || slug === REFUND_FAILED.slug) return 'outcomes';
  const mayPass = status === 408 || status >= 500 || headersOfProblem(slug).includes('Retry-After');
  return mayPass ? 'retry' : 'rejected';
}

const apiProblems = (advice: ReturnType<typeof adviceFor>): ProblemType[] =>
  [...ALL_PROBLEMS.values()].filter((problem) => adviceFor(problem) === advice);

const LISTS = {
  'api.md': {
    outcomes: apiProblems('outcomes'),
    retry: apiProblems('retry'),
    rejected: apiProblems('rejected'),
  },
  'downstream.md': {
    services: Object.values({ ...PAYMENT_PROBLEMS, ...INVENTORY_PROBLEMS, ...SERVICE_PROBLEMS }),
  },
} satisfies Record<string, Lists>;

type Page = keyof typeof LISTS;
export const PAGES = Object.keys(LISTS) as readonly Page[];

const urlOf = (page: Page): URL => new URL(`../../../docs/${page}`, import.meta.url);
export const readPage = (page: Page): string => readFileSync(urlOf(page), 'utf8');

/** The page with its lists generated again. */
export function generatePage(page: Page): string {
  let text = readPage(page);
  for (const [name, problems] of Object.entries<readonly ProblemType[]>(LISTS[page])) {
    const marked = new RegExp(`<!-- ${name} -->.*<!-- /${name} -->`, 's');
    if (!marked.test(text)) throw new Error(`${page} has no markers for the list "${name}".`);
    text = text.replace(
      marked,
      () => `<!-- ${name} -->\n\n${listOf(problems)}\n\n<!-- /${name} -->`,
    );
  }
  return text;
}

function listOf(problems: readonly ProblemType[]): string {
  return problems
    .toSorted((one, other) => one.status - other.status || one.slug.localeCompare(other.slug))
    .map(({ slug, status, title }) => `- \`${status} ${slug}\`: ${title}.`)
    .join('\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const page of PAGES) writeFileSync(urlOf(page), generatePage(page));
}
