import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { callChecks } from '../../src/cli/doctor/call-checks.ts';
import { spaceChecks } from '../../src/cli/doctor/postgres-checks.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { onDatabases } from '../support/doctor.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

const LONG_AGO = '2026-01-01T00:00:00.000Z';

describe('doctor, in the orders database,', () => {
  let database: TestDatabase;

  beforeEach(async () => {
    database = await createDatabase('orders');
  });
  afterEach(() => database.drop());

  describe('on failing calls,', () => {
    const failing = (lastError: string, startedAt = LONG_AGO): object => ({
      state: 'running',
      startedAt,
      lastError,
    });
    const compensating = (compensationLastError: string): object => ({
      compensationState: 'running',
      compensationStartedAt: LONG_AGO,
      compensationLastError,
    });

    async function insert(count: number, notes: object, status = 'processing'): Promise<void> {
      await database.pool.query(
        `insert into orders (order_id, tenant, workflow_id, user_id, amount_minor, currency, items, payment_method,
           plan, status, decision, reason, step_notes)
         select id, 'tenant-' || n, id, 'u', 1000, 'EUR', '[]', 'pm_ok', '{payment,inventory,capture}', $2,
           case when $2 <> 'processing' then 'undo' end, case when $2 <> 'processing' then 'order-cancelled' end, $3
         from (select n, 'ORD-' || md5(gen_random_uuid()::text) as id from generate_series(1, $1::int) as n) ids`,
        [count, status, notes],
      );
    }

    const findings = async (): Promise<string[]> =>
      (await onDatabases(parseConfig({ DATABASE_URL: database.url }), callChecks)).map(
        ({ state, name, detail }) => `${state} ${name}: ${detail.replace(/, of ORD-\w+/, '')}`,
      );

    it('counts each service’s orders across tenants, and gives the last error', async () => {
      await insert(2, { payment: failing('no response within 10000 ms') });
      await insert(1, { capture: failing('/captures returned 503 down') });
      await insert(2, { inventory: failing('/reservations returned 500') });

      assert.deepEqual(await findings(), [
        'fail calls of payment: fail for 3 open orders; last error: /captures returned 503 down',
        'warn calls of inventory: fail for 2 open orders; last error: /reservations returned 500',
      ]);
    });

    it('only warns of calls that have just begun', async () => {
      await insert(3, { payment: failing('no response', new Date(Date.now() + 60_000).toJSON()) });

      assert.match((await findings()).join(), /^warn calls of payment/);
    });

    it('counts compensations, but only warns if their refunds may be pending', async () => {
      await insert(
        3,
        {
          payment: compensating('/refunds returned 503 provider-unavailable'),
          inventory: compensating('/releases returned 503 down'),
        },
        'compensating',
      );
      const steps = ['payment', 'inventory'].map((name) => ({
        name,
        state: 'done',
        compensationState: 'pending',
      }));
      await database.pool.query('update orders set steps = $1', [JSON.stringify(steps)]);

      assert.match((await findings()).join(), /^warn calls of payment.*,fail calls of inventory/);
    });

    it('ignores paced calls, calls that have since succeeded, and ended orders', async () => {
      await insert(3, { payment: failing('/charges returned 429 provider-limited') });
      await insert(3, { payment: { ...failing('no response'), state: 'done' } });
      await insert(3, { payment: failing('no response') }, 'cancelled');

      assert.deepEqual(await findings(), ['ok calls: none is failing for an open order']);
    });
  });

  describe('on space,', () => {
    async function finding(url = database.url): Promise<string> {
      const [check] = await onDatabases(parseConfig({ DATABASE_URL: url }), (databases) =>
        Promise.all(spaceChecks(databases)),
      );
      return `${check!.state}: ${check!.detail}`;
    }

    async function urlOfRole(rights: string): Promise<string> {
      const role = `role_${randomUUID().slice(0, 8)}`;
      await database.pool.query(
        `create role ${role} login password 'p'; grant ${rights} on all tables in schema public to ${role}`,
      );
      return Object.assign(new URL(database.url), { username: role, password: 'p' }).href;
    }

    const objects = async (): Promise<unknown> =>
      (
        await database.pool.query(
          `select array(select oid from pg_class union select oid from pg_namespace order by 1) as oids`,
        )
      ).rows;

    it('leaves nothing behind, also under a role that may write but not create', async () => {
      const writer = await urlOfRole('select, insert');
      const before = await objects();

      const found = await Promise.all([finding(), finding(), finding(writer)]);

      assert.deepEqual(found, Array(3).fill('ok: a write that needs new space works'));
      assert.deepEqual(await objects(), before);
    });

    it('says that it has not checked under a role that may only read', async () => {
      assert.match(await finding(await urlOfRole('select')), /^warn: not checked/);
    });

    it('says that it has not checked a read-only database', async () => {
      await database.makeReadOnly(true);

      assert.match(await finding(), /^warn: not checked/);
    });
  });
});
