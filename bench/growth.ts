/**
 * `npm run bench:growth`: places orders with empty tables, with a million finished orders, and while a million
 * expired idempotency records are purged. It also compares searches among a million orders and among ten thousand.
 * It takes about half an hour, and prints ratios within this one run.
 */
import { createHash, randomInt } from 'node:crypto';
import pg from 'pg';
import { anOrder, drive, formatSpeed, percentile, ratios, speedOf, WARM_UP } from './load.js';
import type { Speed } from './load.js';
import { say, signal } from './session.js';
import { startOurs } from './systems/ours.js';
import type { Ours } from './systems/ours.js';
import { withSystem } from './systems/system.js';
import type { System } from './systems/system.js';

const ROWS = 1_000_000;
const FEW_ROWS = 10_000;
const IN_FLIGHT = 8;
const SECONDS = 15;
const OPERATOR_TOKEN = 'ops-token';
/** A short interval, so that the purge starts soon after the rows are inserted. */
const SETTINGS = { PURGE_INTERVAL_SECONDS: '5', RATE_LIMIT_PER_MINUTE: '1000000000' };
const SEARCH_WARM_UP = 20;
const SEARCH_SAMPLES = 100;

const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

/** By name, the query that finds the `n`th order of `fill`, or a full page around it. A `miss` finds nothing. */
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
    createdTo: new Date(Date.now() - (n / 2) * 1_000).toISOString(),
  }),
  'no filter': () => ({}),
};

async function measure(system: System): Promise<Speed> {
  return speedOf(
    await drive(system, { inFlight: IN_FLIGHT, seconds: SECONDS, next: anOrder, signal }),
  );
}

/**
 * Adds finished orders, one per second into the past. The `n`th has the key `<batch>-<n>`. The even ones belong to
 * the tenant that places orders, and the others to ten more tenants.
 */
async function fill(database: pg.Client, batch: string, rows: number, ttl: string): Promise<void> {
  say(`filling in ${rows} rows of each table …`);
  await database.query(
    `with keys as (
       select n, $1 || '-' || n as key, case when n % 2 = 0 then 'demo' else 'shop-' || n % 20 end as tenant,
         n % 100 = 2 as is_cancelled
       from generate_series($2::int, 1, -1) n
     ), filled as (
       insert into orders (order_id, tenant, workflow_id, user_id, reference, amount_minor, currency, items,
         payment_method, metadata, steps, status, decision, reason, created_at)
       select 'ORD-' || md5(key), tenant,
         'order-' || left(encode(sha256(
           (length(tenant) || ':' || tenant || '12:POST:/orders' || length(key) || ':' || key)::bytea), 'hex'), 32),
         case when n % 10 = 0 then 'regular' else 'U' || n / 10 || '@example.com' end, 'ref-' || key, 1000, 'JPY',
         '[{"sku": "BOOK-1", "quantity": 1}]', 'pm_ok', '{"channel": "web"}',
         jsonb_build_array(jsonb_build_object('name', 'payment', 'state', 'done', 'compensationState', 'none',
           'details', jsonb_build_object('paymentId', 'pi_' || md5(n::text)))),
         case when is_cancelled then 'cancelled' else 'confirmed' end,
         case when is_cancelled then 'undo' else 'keep' end,
         case when is_cancelled then 'out-of-stock' end, now() - n * interval '1 second'
       from keys
       returning order_id, tenant, workflow_id
     )
     insert into claims (tenant, scope, key_digest, idempotency_key, request_hash, resource_id, workflow_id, status,
       answer_status, answer_headers, answer_body, completed_at, expires_at)
     select tenant, 'POST:/orders', repeat(md5(order_id), 2), order_id, repeat(md5(workflow_id), 2), order_id,
       workflow_id, 'completed', 201, '{}', '{}', now(), now() + $3::interval
     from filled`,
    [batch, rows, ttl],
  );
  await database.query('analyze');
}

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
async function compareSearches(few: System, many: System): Promise<void> {
  say(`search, median with ${FEW_ROWS} orders and with ${ROWS}:`);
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
        manyMs.push(await timeSearch(many.url, token, queryFor(anOrderAmong(ROWS)), isMiss));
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

async function expired(database: pg.Client): Promise<number> {
  const { rows } = await database.query<{ count: number }>(
    'select count(*)::int as count from claims where expires_at <= now()',
  );
  return rows[0]?.count ?? NaN;
}

function withOurs(use: (system: Ours, database: pg.Client) => Promise<void>): Promise<void> {
  return withSystem(
    (context) => startOurs(context, SETTINGS),
    { say, signal },
    async (system) => {
      const database = new pg.Client({ connectionString: system.ordersUrl });
      await database.connect();
      try {
        await use(system, database);
      } finally {
        await database.end();
      }
    },
  );
}

await withOurs(async (system, database) => {
  await drive(system, { ...WARM_UP, signal });
  const empty = await measure(system);
  say(`empty tables: ${formatSpeed(empty)}`);

  await fill(database, 'kept', ROWS, '1 day');
  const full = await measure(system);
  say(`${ROWS} finished orders: ${formatSpeed(full)}`);
  say(`  to empty tables: ${ratios(full, empty)}`);

  await withOurs(async (few, itsDatabase) => {
    await fill(itsDatabase, 'kept', FEW_ROWS, '1 day');
    await compareSearches(few, system);
  });

  await fill(database, 'expired', ROWS, '0 seconds');
  const before = await expired(database);
  const purging = await measure(system);
  const after = await expired(database);
  say(`purge of ${before - after} idempotency records meanwhile: ${formatSpeed(purging)}`);
  say(`  to no purge: ${ratios(purging, full)}`);
  while ((await expired(database)) > 0) signal.throwIfAborted();
  say('all expired idempotency records are purged');
});
