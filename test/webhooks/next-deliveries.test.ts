import assert from 'node:assert/strict';
import { createDeliveries } from '../../src/webhooks/deliveries.ts';
import { createEndpoints, EVENT_TYPES } from '../../src/webhooks/endpoints.ts';
import type { EventType } from '../../src/webhooks/endpoints.ts';
import { createQueue, queryOf } from '../../src/webhooks/queue.ts';
import type { Query, TakenDelivery } from '../../src/webhooks/queue.ts';
import { createSlots } from '../../src/webhooks/slots.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

const TENANT = 'acme';
const HOUR = 3_600;

describe('a webhook queue with a backlog', () => {
  let database: TestDatabase;
  let endpointId: string;
  const query: Query = (sql, values) => queryOf(database.pool)(sql, values);
  const queue = createQueue(query);

  const add = (orderId: string, count = 1, type: EventType = 'order.confirmed') =>
    query(
      `select webhook_add_event($1, $2, $3, $3 || n, null, '{}') from generate_series(1, $4) n`,
      [TENANT, type, orderId, count],
    );
  const pass = (seconds: number) =>
    query(
      `with deliveries as (update webhook_deliveries set created_at = created_at - $1::interval)
       update webhook_failures set last_failed_at = last_failed_at - $1::interval, last_probed_at = last_probed_at - $1::interval`,
      [`${seconds} seconds`],
    );
  const fail = (delivery: TakenDelivery, statusCode: number | null) =>
    queue.record(delivery, { statusCode, error: 'Failed.' }, HOUR * 1_000);
  const idsOf = (deliveries: TakenDelivery[]) => deliveries.map(({ orderId }) => orderId);

  async function failAll(statusCode: number | null): Promise<TakenDelivery[]> {
    const failed = [];
    for (let taken = await queue.take(); taken.length > 0; taken = await queue.take()) {
      for (const delivery of taken) await fail(delivery, statusCode);
      failed.push(...taken);
    }
    return failed;
  }

  before(async () => void (database = await createDatabase('orders')));
  beforeEach(async () => {
    await query('delete from webhook_events; delete from webhook_endpoints');
    const endpoints = createEndpoints(database.pool);
    endpointId = (await endpoints.create(TENANT, 'https://shop.example', EVENT_TYPES))!.id;
  });
  after(() => database.drop());

  for (const [status, ofOld, ofNew] of [
    [404, 80, 30],
    [500, 50, 30],
    [429, 50, 0],
    [503, 50, 0],
    [521, 50, 0],
    [null, 50, 0],
  ] as const) {
    it(`attempts ${ofOld} of 80 old events and ${ofNew} of 30 new ones, if each gets ${status ?? 'no response'}`, async () => {
      await add('old', 80);
      await pass(HOUR);
      assert.equal((await failAll(status)).length, ofOld);

      await add('new', 30);

      assert.deepEqual(idsOf(await failAll(status)), Array(ofNew).fill('new'));
    });
  }

  for (const [status, probes] of [
    [503, ['newest']],
    [null, []],
  ] as const) {
    it(`sends ${probes.length} probes in 20 s while retries get ${status ?? 'no response'}`, async () => {
      await add('rejected', 80);
      const [retried] = await failAll(status);
      await add('newest');
      await pass(21);
      await fail(retried!, status);

      const taken = [...(await queue.take()), ...(await queue.take())];
      for (const probe of taken) await fail(probe, status);

      assert.deepEqual(idsOf(taken), probes);
      assert.deepEqual(await queue.take(), []);
    });
  }

  describe('after the clock was an hour ahead', () => {
    const moveDeliveries = (by: string) =>
      query(
        'update webhook_deliveries set overdue_at = overdue_at + $1, last_attempt_at = last_attempt_at + $1',
        [by],
      );
    const takeCorrected = () => queue.correctTimes().then(() => queue.take());

    it('ends a pause', async () => {
      await add('old', 80);
      await failAll(null);
      await pass(-HOUR);

      assert.notDeepEqual(await queue.take(), []);
    });

    it('sends a probe', async () => {
      await add('old', 80);
      const [retried] = await failAll(503);
      await pass(-HOUR);
      await fail(retried!, 503);

      assert.equal((await queue.take()).length, 1);
    });

    for (const [what, hasFailed] of [
      ['a first attempt that was taken', false],
      ['a retry that was scheduled', true],
    ] as const) {
      it(`takes ${what} then, once`, async () => {
        await add('order');
        await (hasFailed ? failAll(500) : queue.take());
        assert.deepEqual(await takeCorrected(), []);

        await moveDeliveries('1 hour');

        assert.deepEqual([idsOf(await takeCorrected()), await takeCorrected()], [['order'], []]);
      });
    }

    it('takes a retry that is further away than the longest delay', async () => {
      await add('order');
      await failAll(500);

      await query(`update webhook_deliveries set overdue_at = now() + interval '5 hours'`);

      assert.deepEqual(idsOf(await takeCorrected()), ['order']);
    });
  });

  it('takes a new event before recovered ones', async () => {
    await add('rejected', 80);
    await failAll(404);
    await pass(HOUR);
    await createDeliveries(database.pool).recover(TENANT, endpointId, new Date(0));
    await add('new');
    await pass(15);

    assert.ok(idsOf(await queue.take()).includes('new'));
  });

  it('takes a new event before the rest of a burst', async () => {
    await add('burst', 80);
    await pass(11);
    await add('new');

    assert.ok(idsOf(await queue.take()).includes('new'));
  });

  it('gives the next free slot to a new event of a failing type', async () => {
    await add('rejected', 5, 'order.cancelled');
    await failAll(404);
    await add('old', 80);
    await pass(HOUR);
    const [accepted, ...inFlight] = await queue.take();
    const takeSlot = createSlots();
    for (const { isFailing } of inFlight) takeSlot(endpointId, isFailing, 'dispatcher');
    await add('new', 1, 'order.cancelled');

    await queue.record(accepted!, { statusCode: 200, error: null }, undefined);

    assert.deepEqual(idsOf(await queue.take()), ['new']);
    assert.ok(takeSlot(endpointId, true, 'dispatcher'));
  });

  it('reports the age of the oldest event without an attempt, while its endpoint is enabled', async () => {
    const hours = async () => Math.floor((await queue.oldestSeconds()) / HOUR);
    await add('taken');
    await pass(HOUR);
    const [taken] = await queue.take();
    await add('queued');
    await pass(HOUR);
    assert.equal(await hours(), 2);

    await fail(taken!, 404);
    assert.equal(await hours(), 1);

    await createEndpoints(database.pool).update(TENANT, endpointId, { status: 'disabled' });
    assert.equal(await queue.oldestSeconds(), 0);
  });
});
