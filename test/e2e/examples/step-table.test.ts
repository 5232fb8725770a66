import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type pg from 'pg';
import { serveOnLoopback } from '../../support/local-server.ts';
import { inTransaction } from '../../../src/saga/postgres/index.ts';
import { command } from '../../cli/command.ts';
import { ROOT } from '../../support/build.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { blocksOf } from '../../support/shell.ts';

const PAGE = readFileSync(join(ROOT, 'docs/steps.md'), 'utf8');
const [CREATE = '', LOCK = '', STORE = ''] = blocksOf(PAGE, 'sql');
const ROWS = [...PAGE.matchAll(/^\| (?:Step|Compensation) .*/gm)].map(([line]) => {
  const [, call, when = '', effect, next = '', response = ''] = line.split(/ *\| */);
  return { call, when, effect, next: /`(\w+)`/.exec(next)?.[1], response };
});

const DECISIONS: Record<number, string> = { 1: 'reject', 2: 'review' };

describe('a service that only follows the state table and the SQL of docs/steps.md', () => {
  let database: TestDatabase;
  let service: Awaited<ReturnType<typeof serveOnLoopback>>;
  const used = new Set<object>();

  async function follow(
    tx: pg.ClientBase,
    call: string,
    stepKey: string,
    { orderId, amount }: { orderId: string; amount: number },
  ): Promise<[number, object]> {
    const { rows } = await tx.query<{ state: string; details: object | null }>(LOCK, [stepKey]);
    const { state } = rows[0]!;
    const wanted = `\`${state}\`${call === 'Step' && state === 'new' ? `, and you ${DECISIONS[amount] ?? 'accept'}` : ''}`;
    const row = ROWS.find(
      (one) => one.call === call && (one.when.includes(wanted) || one.when === 'Any other'),
    )!;
    used.add(row);
    const details = row.effect === 'Apply' ? { points: 45 } : rows[0]!.details;
    if (row.effect !== 'None')
      await tx.query('insert into effects values ($1, $2)', [orderId, row.effect]);
    if (row.next) await tx.query(STORE, [stepKey, row.next, details]);

    const [, status, slug] = /(\d+) ([a-z-]*)/.exec(row.response)!;
    if (slug) return [Number(status), { type: `/problems/${slug}` }];
    const known: Record<string, unknown> = { stepKey, details };
    const fields = [...row.response.matchAll(/(\w+)(?:: "([\w-]+)")?[,}]/g)].map(
      ([, name = '', value]) => [name, value ?? known[name]] as const,
    );
    return [Number(status), Object.fromEntries(fields)];
  }

  async function route(url: URL, key: unknown, text: string): Promise<[number, object]> {
    if (url.pathname === '/ledger') {
      const sql = 'select kind from effects where order_id = $1';
      return [200, (await database.pool.query(sql, [url.searchParams.get('orderId')])).rows];
    }
    if (typeof key !== 'string') return [400, {}];
    const body = JSON.parse(text) as { orderId: string; amount: number; stepKey: string };
    return inTransaction(database.pool, (tx) =>
      url.pathname === '/awards'
        ? follow(tx, 'Step', key, body)
        : follow(tx, 'Compensation', body.stepKey, body),
    );
  }

  before(async () => {
    database = await createDatabase('inventory');
    await database.pool.query(`${CREATE} create table effects (order_id text, kind text)`);
    service = await serveOnLoopback(({ url = '', headers }, text, response) => {
      void route(new URL(url, service.url), headers['idempotency-key'], text).then(
        ([status, body]) =>
          response
            .writeHead(status, { 'content-type': 'application/json' })
            .end(JSON.stringify(body)),
      );
    });
  });
  after(() => service.close().then(database.drop));

  it('keeps every clause, and needs every row for that', async function () {
    this.timeout(120_000);
    const check = (...more: string[]) =>
      command({}, [
        ...['conformance', 'custom', '--url', `${service.url}/awards`, '--ledger', '/ledger'],
        ...['--refused-body', '{"amount":1}', ...more],
      ]);

    const accepted = await check();
    const reviewed = await check('--step-body', '{"amount":2}', '--patience', '1');

    assert.equal(accepted.exitCode, 0, accepted.out);
    assert.match(accepted.out, /^ok +undo-race [^\n]*once$/m);
    assert.equal(reviewed.exitCode, 0, reviewed.out);
    assert.match(reviewed.out, /^ok +pending-void /m);
    assert.equal(used.size, ROWS.length);
  });
});
