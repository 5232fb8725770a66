import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createDeliveries } from '../../src/webhooks/deliveries.ts';
import { createEndpoints, EVENT_TYPES } from '../../src/webhooks/endpoints.ts';
import type { EventType } from '../../src/webhooks/endpoints.ts';
import { renderBody } from '../../src/webhooks/event-body.ts';
import { failingEndpoints } from '../../src/webhooks/failing-endpoints.ts';
import { createQueue, queryOf } from '../../src/webhooks/queue.ts';
import type { Query, TakenDelivery } from '../../src/webhooks/queue.ts';
import { LIMITS } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { insertOrder, insertRefund } from './support.ts';
import type { Event } from './support.ts';

const OPEN = { status: 'processing', decision: null };
const CANCELLED = { status: 'cancelled', decision: 'undo', reason: 'x' };
const GONE = { statusCode: 410, error: 'The receiver returned 410.' };
const REJECTED = { statusCode: 503, error: 'The receiver returned 503.' };
const ACCEPTED = { statusCode: 200, error: null };
/** With these types, an inserted order has one event. */
const ONE_PER_STATUS = EVENT_TYPES.filter((type) => type !== 'order.failed');
const UI = { namespace: 'default', temporalUiUrl: undefined };

describe('webhooks in Postgres:', () => {
  let database: TestDatabase;
  let tenant: string;
  const query: Query = (sql, values) => queryOf(database.pool)(sql, values);
  const queue = createQueue(query);

  const subscribe = async (events: readonly EventType[] = ONE_PER_STATUS) =>
    (await createEndpoints(database.pool).create(tenant, 'https://shop.example', events))!;
  const order = (columns?: object) => insertOrder(database.pool, tenant, columns);
  const orders = (count: number, columns?: object) =>
    Promise.all(Array.from({ length: count }, () => order(columns)));
  const update = (orderId: string, set: string) =>
    query(`update orders set ${set} where order_id = $1`, [orderId]);
  const deliveriesOf = (orderId: string) =>
    createDeliveries(database.pool).ofOrder(tenant, orderId);
  const typesOf = async (orderId: string) => (await deliveriesOf(orderId)).map(({ type }) => type);
  /** Fails every delivery that the queue hands out, until it holds the rest back. */
  async function rejectAll(): Promise<TakenDelivery[]> {
    const failed = [];
    for (let taken = await queue.take(); taken.length > 0; taken = await queue.take()) {
      for (const delivery of taken) await queue.record(delivery, REJECTED, 3_600_000);
      failed.push(...taken);
    }
    return failed;
  }

  before(async () => {
    database = await createDatabase('orders');
  });
  beforeEach(async () => {
    tenant = randomUUID();
    await query('delete from webhook_events; delete from webhook_endpoints');
  });
  after(() => database.drop());

  describe('an event', () => {
    it('is written only for subscribed endpoints of the order’s tenant', async () => {
      await subscribe(['order.cancelled']);
      await order();
      await insertOrder(database.pool, 'another', {
        status: 'cancelled',
        decision: 'undo',
        reason: 'x',
      });
      assert.deepEqual(await query('select from webhook_events'), []);

      const subscribed = [await subscribe(), await subscribe(['order.confirmed'])];
      const deliveries = await deliveriesOf(await order());

      assert.deepEqual(
        deliveries.map(({ endpointId }) => endpointId).sort(),
        subscribed.map(({ id }) => id).sort(),
      );
      assert.equal(deliveries[0]?.eventId, deliveries[1]?.eventId);
    });

    it('is written once for each state that an order reaches', async () => {
      await subscribe(EVENT_TYPES);
      const orderId = await order(OPEN);

      await update(
        orderId,
        `steps = '[{"name": "payment", "waitingSince": "a", "endedAt": "b"}, {"name": "custom#review", "waitingSince": "b"}]'`,
      );
      assert.deepEqual(await typesOf(orderId), []);
      for (const set of [
        `steps = '[{"name": "payment", "waitingSince": "a"}]'`,
        `status = 'compensating', decision = 'undo', reason = 'payment-expired'`,
        `status = 'needs_attention'`,
        `status = 'cancelled'`,
      ]) {
        await update(orderId, set);
        await update(orderId, set);
      }

      assert.deepEqual(await typesOf(orderId), [
        'order.requires_action',
        'order.failed',
        'order.needs_attention',
        'order.cancelled',
      ]);
    });

    it('is not written when an order that ended earlier is saved again', async () => {
      const orderId = await order();
      await subscribe();

      await update(orderId, `status = 'confirmed', steps = '[]'`);

      assert.deepEqual(await typesOf(orderId), []);
    });

    it('reports a refund’s success, its failure, and a failure after a success', async () => {
      await subscribe(['refund.succeeded', 'refund.failed']);
      const orderId = await order();
      for (const sets of [
        [`status = 'cancelled'`],
        [`status = 'confirmed'`, 'failed_later_at = now()'],
      ]) {
        const refundId = await insertRefund(database.pool, tenant, orderId);
        for (const set of sets)
          await query(`update order_refunds set ${set} where refund_id = $1`, [refundId]);
      }

      const events = (await bodies()).map((body) => JSON.parse(body) as Event);

      assert.deepEqual(await typesOf(orderId), [
        'refund.failed',
        'refund.succeeded',
        'refund.failed',
      ]);
      assert.deepEqual(
        events.map(({ type, data }) => [type, data['status'], data['amount']]).sort(),
        [
          ['refund.failed', 'failed', 300],
          ['refund.failed', 'failed', 300],
          ['refund.succeeded', 'succeeded', 300],
        ],
      );
    });

    it('rolls back with the state change', async () => {
      await subscribe();
      const orderId = await order(OPEN);

      await query(
        `begin; update orders set status = 'confirmed', decision = 'keep' where order_id = '${orderId}'; rollback`,
      );

      assert.deepEqual(await typesOf(orderId), []);
    });

    it('keeps its id when a restore loses it and the order is rebuilt', async () => {
      await subscribe();
      const orderId = await order();
      const [before] = await deliveriesOf(orderId);

      await query('delete from webhook_events; delete from orders');
      await order({ order_id: orderId });

      const [after] = await deliveriesOf(orderId);
      assert.match(before!.eventId, /^evt_[0-9a-f]{32}$/);
      assert.equal(after?.eventId, before?.eventId);
    });

    it('that cannot be written fails its change too', async () => {
      await subscribe();
      const [open, confirmed] = [await order(OPEN), await order()];
      await query('alter table webhook_deliveries add constraint broken check (false) not valid');

      try {
        await assert.rejects(update(open, `status = 'confirmed', decision = 'keep'`), /broken/);
        for (const status of ['confirmed', 'needs_attention']) {
          const decision = status === 'confirmed' ? 'keep' : null;
          await assert.rejects(
            insertRefund(database.pool, tenant, confirmed, { status, decision }),
            /broken/,
          );
        }
      } finally {
        await query('alter table webhook_deliveries drop constraint broken');
      }

      await update(open, `status = 'confirmed', decision = 'keep'`);
      assert.deepEqual(await typesOf(open), ['order.confirmed']);
    });

    it('is written whatever its order contains', async () => {
      await subscribe();
      const text = '\\u0000 \\ud800 "\'$1 %s \u0001\u2028\uffff😀';
      const deep: unknown = JSON.parse(`${'['.repeat(1_000)}1e-320${']'.repeat(1_000)}`);

      const orderId = await order({
        reference: text,
        // The search index folds metadata letter by letter, which takes seconds at this size. The API allows far less.
        description: text.repeat(50_000),
        metadata: { [text]: text },
        amount_minor_64: Number.MAX_SAFE_INTEGER,
        steps: [{ name: 'custom#points', lastError: text, details: { details: { deep } } }],
      });

      assert.deepEqual(await typesOf(orderId), ['order.confirmed']);
    });

    it('copies no column of the type json, which can hold text that jsonb rejects', async () => {
      const sql = `select column_name from information_schema.columns
        where table_name in ('orders', 'order_refunds', 'order_payments') and udt_name in ('json', '_json')`;

      assert.deepEqual(await query(sql), []);
    });

    it('shows the order as it was, in the same bytes for every endpoint', async () => {
      await Promise.all([subscribe(['order.confirmed']), subscribe(['order.confirmed'])]);
      const orderId = await order({ metadata: { cart: '7' }, amount_minor_64: 999_999_999_999 });
      await update(orderId, `metadata = '{}'`);
      await insertRefund(database.pool, tenant, orderId);
      await query(`update order_refunds set status = 'confirmed' where order_id = $1`, [orderId]);

      const [first = '', second] = await bodies();

      const { data } = JSON.parse(first) as Event;
      assert.equal(first, second);
      assert.deepEqual(
        [data['metadata'], data['amount'], data['amountRefunded']],
        [{ cart: '7' }, 999_999_999_999, 0],
      );
    });

    it('states the attention of its own time', async () => {
      await subscribe(['order.requires_action', 'order.needs_attention', 'order.confirmed']);
      await order({ ...OPEN, steps: [{ name: 'payment', waitingSince: 'then' }] });
      const stuck = await order({ status: 'needs_attention', decision: 'undo', reason: 'x' });
      const confirmed = await order();
      await update(stuck, `status = 'cancelled'`);
      await insertRefund(database.pool, tenant, confirmed, { status: 'needs_attention' });
      // The first attempts come a day late, long after the wait's deadline.
      await query(`update webhook_events set created_at = created_at - interval '1 day',
        snapshot = snapshot || jsonb_build_object('updated_at', created_at - interval '1 day')`);

      const events = (await bodies()).map((body) => JSON.parse(body) as Event);

      assert.deepEqual(
        Object.fromEntries(events.map(({ type, data }) => [type, data['attention']])),
        {
          'order.requires_action': [],
          'order.needs_attention': ['compensation-stuck'],
          'order.confirmed': [],
        },
      );
    });

    it('is rendered again if it is redacted meanwhile', async () => {
      await subscribe();
      const [delivery] = await deliveriesOf(await order({ reference: 'personal' }));
      const redacting: Query = async (sql, values) => {
        if (sql.includes('set body'))
          await query(
            `update webhook_events set snapshot = snapshot - 'reference' where snapshot ? 'reference'`,
          );
        return query(sql, values);
      };

      const body = await renderBody(redacting, UI, LIMITS, delivery!);

      assert.equal((JSON.parse(body!) as Event).data['reference'], null);
      assert.deepEqual(await query('select body from webhook_events'), [{ body }]);
    });

    describe('of the type order.failed', () => {
      const FAILS = `status = 'compensating', decision = 'undo', reason = 'out-of-stock'`;

      it('has the reason and the status of the decision, however the order ends', async () => {
        await subscribe(['order.failed']);
        const orderId = await order(OPEN);

        await update(orderId, FAILS);
        await update(
          orderId,
          `status = 'cancelled', decision = 'undo', reason = 'resolved-by-operator'`,
        );

        const events = (await bodies()).map((body) => JSON.parse(body) as Event);
        assert.deepEqual(
          events.map(({ type, data }) => [type, data['status'], data['reason']]),
          [['order.failed', 'compensating', 'out-of-stock']],
        );
      });

      it('names the first order of a duplicate', async () => {
        await subscribe(['order.failed', 'order.cancelled']);
        const details = { firstOrderId: await order() };

        await order({
          ...CANCELLED,
          reason: 'duplicate-order',
          steps: [{ name: 'payment', state: 'refused', details }],
        });

        const failures = (await bodies()).map(
          (body) => (JSON.parse(body) as Event).data['failure'],
        );
        assert.deepEqual(failures, [details, details]);
      });

      for (const status of ['compensating', 'needs_attention', 'cancelled']) {
        it(`keeps its id if a restore loses it, and the order is rebuilt as ${status}`, async () => {
          await subscribe(['order.failed']);
          const orderId = await order(OPEN);
          await update(orderId, FAILS);
          const eventIds = async () => (await deliveriesOf(orderId)).map(({ eventId }) => eventId);
          const before = await eventIds();

          for (const loss of [
            'delete from orders',
            'delete from orders; delete from webhook_events',
          ]) {
            await query(loss);
            await order({ ...CANCELLED, order_id: orderId, status });

            assert.deepEqual([before.length, await eventIds()], [1, before]);
          }
        });
      }

      it('is not written for a confirmed order, or for one that failed before the subscription', async () => {
        const [confirmed, failed] = [await order(OPEN), await order(OPEN)];
        await update(failed, FAILS);
        await subscribe(['order.failed']);

        await update(confirmed, `status = 'confirmed', decision = 'keep'`);
        await update(failed, `status = 'cancelled', decision = 'undo'`);

        assert.deepEqual(await query('select from webhook_events'), []);
      });

      it('is not written for an endpoint that has not asked for it', async () => {
        await subscribe(ONE_PER_STATUS);

        await update(await order(OPEN), FAILS);

        assert.deepEqual(await query('select from webhook_events'), []);
      });

      it('is stored for a disabled endpoint', async () => {
        const { id } = await subscribe(['order.failed']);
        await createEndpoints(database.pool).update(tenant, id, { status: 'disabled' });

        assert.deepEqual(await typesOf(await order(CANCELLED)), ['order.failed']);
      });
    });

    /** Each rendering has another link, as if it ran in another build. */
    async function bodies(): Promise<string[]> {
      const pending = await Promise.all(
        (await queue.take()).map((delivery) => queue.read(delivery)),
      );
      return Promise.all(
        pending.map(
          async (one, index) =>
            (await renderBody(query, { ...UI, temporalUiUrl: `/${index}` }, LIMITS, one!))!,
        ),
      );
    }
  });

  it('a resend ignores the result of an attempt from before it', async () => {
    const { id } = await subscribe();
    await order();
    const [old] = await queue.take();
    await createDeliveries(database.pool).resend(tenant, id, old!.deliveryId);

    await queue.record(old!, REJECTED, undefined);

    assert.deepEqual(
      (await queue.take()).map(({ deliveryId, roundAttempts }) => [deliveryId, roundAttempts]),
      [[old!.deliveryId, 0]],
    );
  });

  describe('a recovery', () => {
    const recover = (id: string, since = new Date(0)) =>
      createDeliveries(database.pool).recover(tenant, id, since);
    const taken = async () => (await queue.take()).map(({ orderId }) => orderId).sort();

    it('queues what failed or awaits a retry since that time, and only once', async () => {
      const { id } = await subscribe();
      const [early = '', failed, waiting, accepted] = await orders(4);
      await query(
        `update webhook_events set created_at = now() - interval '2 hours' where order_id = $1`,
        [early],
      );
      for (const one of await queue.take())
        await queue.record(
          one,
          one.orderId === accepted ? ACCEPTED : REJECTED,
          one.orderId === waiting ? 60_000 : undefined,
        );
      const since = new Date(Date.now() - 3_600_000);

      assert.equal(await recover(id, since), 2);
      assert.deepEqual(await taken(), [failed, waiting].sort());
      assert.equal(await recover(id, since), 0);
      assert.equal(await recover(id), 1);
      assert.deepEqual(await taken(), [early]);
    });

    it('includes events that were stored for another endpoint, from the registration on', async () => {
      const other = await subscribe();
      await order();
      const { id } = await subscribe(['refund.failed']);
      const [missed] = [await order(), await order(CANCELLED)];
      await createEndpoints(database.pool).update(tenant, id, { events: ['order.confirmed'] });
      await createEndpoints(database.pool).delete(tenant, other.id);

      assert.equal(await recover(id), 1);
      assert.deepEqual(await taken(), [missed]);
    });

    it('covers more events of one instant than a batch holds', async () => {
      const { id } = await subscribe();
      await query(
        `select webhook_add_event($1, 'order.confirmed', 'ORD-1', n::text, null, '{}') from generate_series(1, 2500) n`,
        [tenant],
      );
      await query(`update webhook_deliveries set status = 'failed'`);

      assert.equal(await recover(id), 2_500);
    });
  });

  describe('the queue', () => {
    it('gives a delivery to one worker, and again once it is overdue', async () => {
      await subscribe();
      await orders(5);

      const taken = (await Promise.all([queue.take(), queue.take(), queue.take()])).flat();
      assert.equal(taken.length, 5);
      assert.deepEqual(await queue.take(), []);

      await queue.record(taken[0]!, ACCEPTED, undefined);
      await query('update webhook_deliveries set overdue_at = now()');
      assert.equal((await queue.take()).length, 4);
    });

    it('holds back the backlog of a failing endpoint until an attempt succeeds', async () => {
      await subscribe();
      await orders(70);

      const failed = await rejectAll();
      assert.equal(failed.length, 50);

      await queue.record(failed[0]!, ACCEPTED, undefined);
      assert.equal((await queue.take()).length, 10);
    });

    it('does not hold back an accepted type behind a rejected one, or release the rejected one', async () => {
      await subscribe();
      await orders(100, CANCELLED);
      await rejectAll();

      for (const attempt of [REJECTED, ACCEPTED, ACCEPTED]) {
        const orderId = await order();
        const taken = await queue.take();
        assert.deepEqual(
          taken.map((one) => one.orderId),
          [orderId],
        );
        await queue.record(taken[0]!, attempt, attempt === REJECTED ? 3_600_000 : undefined);
      }

      // After the pause, the rejected type gets half of the slots.
      await query(`update webhook_failures set last_failed_at = now() - interval '21 seconds'`);
      const probes = await queue.take();
      await orders(10);
      assert.equal((await queue.read(probes[0]!))?.isFailing, true);
      assert.deepEqual(
        [...probes, ...(await queue.take())].map(({ type }) => type),
        ['order.cancelled', 'order.confirmed'].flatMap((type) => Array<string>(5).fill(type)),
      );
    });

    it('holds back every type of a receiver that is down, but not a resend', async () => {
      const { id } = await subscribe();
      await Promise.all([
        orders(60),
        orders(60, CANCELLED),
        orders(60, { ...CANCELLED, status: 'needs_attention' }),
      ]);

      const { length } = await rejectAll();
      const [held] = await deliveriesOf(await order());
      assert.ok(length >= 50 && length <= 75, String(length));
      assert.deepEqual(await queue.take(), []);

      await createDeliveries(database.pool).resend(tenant, id, held!.id);
      assert.deepEqual(
        (await queue.take()).map(({ deliveryId }) => deliveryId),
        [held!.id],
      );
    });

    it('reports an endpoint that fails a type or returned 410, but not one that its tenant disabled', async () => {
      const { id } = await subscribe();
      const statesAfter = async (attempt: typeof GONE | typeof ACCEPTED, columns?: object) => {
        await order(columns);
        await queue.record((await queue.take())[0]!, attempt, undefined);
        return (await failingEndpoints(query)).map(({ state }) => state);
      };

      assert.deepEqual(await statesAfter(REJECTED, CANCELLED), ['failing']);
      assert.deepEqual(await statesAfter(ACCEPTED), ['failing']);
      assert.deepEqual(await statesAfter(ACCEPTED, CANCELLED), []);
      assert.deepEqual(await statesAfter(GONE), ['disabled']);
      await createEndpoints(database.pool).update(tenant, id, { status: 'disabled' });
      assert.deepEqual(await failingEndpoints(query), []);
    });

    it('ends the deliveries of a deleted endpoint', async () => {
      const { id } = await subscribe();
      const started = await order();
      const [delivery] = await queue.take();
      const queued = await order();

      await createEndpoints(database.pool).delete(tenant, id);
      assert.equal(await queue.read(delivery!), undefined);
      assert.deepEqual(await queue.take(), []);
      await queue.endOrphans();

      for (const orderId of [started, queued]) {
        const [ended] = await deliveriesOf(orderId);
        assert.deepEqual(
          [ended?.status, ended?.lastError],
          ['failed', 'The endpoint was deleted.'],
        );
      }
      assert.deepEqual(await typesOf(await order()), []);
    });

    it('signs with rotated secrets for 24 hours', async () => {
      const first = await subscribe();
      const second = await createEndpoints(database.pool).rotateSecret(tenant, first.id);
      const third = await createEndpoints(database.pool).rotateSecret(tenant, first.id);
      await order();
      const [delivery] = await queue.take();
      const secretsAfter = async (hours: number) => {
        await query(
          `update webhook_endpoints set old_secrets = jsonb_set(old_secrets, '{1,expiresAt}',
             to_jsonb((old_secrets #>> '{1,expiresAt}')::timestamptz - make_interval(hours => $1)))`,
          [hours],
        );
        return (await queue.read(delivery!))?.secrets;
      };

      assert.deepEqual(await secretsAfter(23), [third?.secret, second?.secret, first.secret]);
      assert.deepEqual(await secretsAfter(1), [third?.secret, second?.secret]);
    });

    it('purges events and deliveries after 30 days, and then deleted endpoints', async () => {
      const deleted = await subscribe();
      const old = await order();
      await createEndpoints(database.pool).delete(tenant, deleted.id);
      const kept = await subscribe();
      const recent = await order();
      await query(`update webhook_endpoints set created_at = now() - interval '40 days'`);
      await query(
        `update webhook_events set created_at = now() - interval '1 day' * case order_id when $1 then 31 else 29 end`,
        [old],
      );

      while (await queue.purge());

      assert.equal((await query('select from webhook_deliveries')).length, 1);
      assert.deepEqual(await query('select order_id from webhook_events'), [{ order_id: recent }]);
      assert.deepEqual(await query('select endpoint_id from webhook_endpoints'), [
        { endpoint_id: kept.id },
      ]);
    });
  });
});
