/** Times each search in a large shop and in a small one. */
import { createHash, randomInt } from 'node:crypto';
import { percentile } from '../load.ts';
import { say, signal } from '../session.ts';
import type { System } from '../systems/system.ts';
import { SECONDS_PER_ORDER } from './history.ts';

export const FEW_ROWS = 10_000;

const OPERATOR_TOKEN = 'ops-token';
const SEARCH_WARM_UP = 20;
const SEARCH_SAMPLES = 100;

const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

/** By name, the query that finds the `n`th order of the batch `kept`, or a full page around it. A `miss` finds nothing. */
const SEARCHES: Readonly<Record<string, (n: number) => Record<string, string>>> = {
  'q=order id': (n) => ({ q: `ORD-${md5(`kept-${n}`)}` }),
  'q=reference': (n) => ({ q: `ref-kept-${n}` }),
  'q=key': (n) => ({ q: `kept-${n}` }),
  'q=user': (n) => ({ q: `U${Math.floor(n / 10)}@example.com` }),
  'q=user with 10% of orders': () => ({ q: 'regular' }),
  'search=end of order id': (n) => ({ search: md5(`kept-${n}`).slice(-8) }),
  'search=payment id': (n) => ({ search: `pi_${md5(String(n))}` }),
  'search=reference': (n) => ({ search: `#REF-kept-${n}` }),
  'search=part of reference': (n) => ({ search: `t-${n}` }),
  'search=three digits': (n) => ({ search: String(100 + (n % 900)) }),
  'search=user': (n) => ({ search: `u${Math.floor(n / 10)}@EXAMPLE.com` }),
  'search=part of 90% of users': () => ({ search: 'example.com' }),
  'search=metadata of all orders': () => ({ search: 'web' }),
  'search=common part and status': () => ({ search: 'example.com', status: 'cancelled' }),
  'search=miss': (n) => ({ search: `nobody${n}@example.com` }),
  reference: (n) => ({ reference: `ref-kept-${n}` }),
  status: () => ({ status: 'cancelled' }),
  'status and date': (n) => ({
    status: 'confirmed',
    createdTo: new Date(Date.now() - (n / 2) * SECONDS_PER_ORDER * 1_000).toISOString(),
  }),
  'no filter': () => ({}),
};

/** @returns milliseconds. @throws Error if the search finds nothing, or if a miss finds something. */
async function timeSearch(
  url: string,
  token: string,
  query: Record<string, string>,
  isMiss: boolean,
): Promise<number> {
  const address = `${url}/orders?${new URLSearchParams(query).toString()}`;
  const begun = performance.now();
  const response = await fetch(address, { headers: { authorization: `Bearer ${token}` }, signal });
  const { orders = [] } = (await response.json()) as { orders?: unknown[] };
  if (!response.ok || (orders.length === 0) !== isMiss)
    throw new Error(`${address} returned ${response.status} and ${orders.length} orders.`);
  return performance.now() - begun;
}

/** The two systems take turns, so that a change in the machine's speed affects both. */
export async function compareSearches(few: System, many: System, manyRows: number): Promise<void> {
  say(`search, median with ${FEW_ROWS} orders and with ${manyRows}:`);
  const anOrderAmong = (rows: number): number => 2 * randomInt(1, rows / 2);
  let worst = 0;
  let slowestMs = 0;
  for (const [who, token] of Object.entries({ tenant: many.token, operator: OPERATOR_TOKEN })) {
    for (const [name, queryFor] of Object.entries(SEARCHES)) {
      const isMiss = name.endsWith('miss');
      const fewMs: number[] = [];
      const manyMs: number[] = [];
      while (fewMs.length < SEARCH_WARM_UP + SEARCH_SAMPLES) {
        fewMs.push(await timeSearch(few.url, token, queryFor(anOrderAmong(FEW_ROWS)), isMiss));
        manyMs.push(await timeSearch(many.url, token, queryFor(anOrderAmong(manyRows)), isMiss));
      }
      const before = percentile(fewMs.slice(SEARCH_WARM_UP), 0.5);
      const after = percentile(manyMs.slice(SEARCH_WARM_UP), 0.5);
      if (name.startsWith('search=')) slowestMs = Math.max(slowestMs, after);
      else worst = Math.max(worst, after / before);
      const times = `${before.toFixed(1)} ms, ${after.toFixed(1)} ms`;
      say(`  ${who}, ${name}: ${times}, × ${(after / before).toFixed(2)}`);
    }
  }
  say(`  worst exact filter: × ${worst.toFixed(2)}; the goal is at most × 2`);
  say(`  slowest search=: ${slowestMs.toFixed(1)} ms; the goal is under 100 ms`);
}
