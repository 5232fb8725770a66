import assert from 'node:assert/strict';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import type { ChangePage } from '../../../src/services/payment/payments.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';
import { newOrder, startStripeService } from './service.ts';
import type { StripeService } from './service.ts';

describe('the poll of events, after an hour with another account’s key,', () => {
  let database: TestDatabase;
  let own: FakeStripe;
  let other: FakeStripe;
  let order: string;

  async function withKeyOf<T>(stripe: FakeStripe, act: (service: StripeService) => Promise<T>) {
    const service = await startStripeService(database.pool, stripe);
    return act(service).finally(() => service.app.close());
  }

  /** @returns the orders in the feed, once a poll has ended. */
  async function poll(service: StripeService): Promise<string[]> {
    await database.pool.query(
      "update provider_status set polled_at = '-infinity'; delete from ended_polls",
    );
    await service.send('/changes');
    await until(async () => (await database.pool.query('table ended_polls')).rowCount !== 0);
    const { changes } = (await service.send('/changes')).body as unknown as ChangePage;
    return changes.map(({ orderId }) => orderId);
  }

  beforeEach(async () => {
    database = await createDatabase('payment');
    // Only the end of a poll sets `handled_events` without a switch of keys.
    await database.pool.query(`
      create table ended_polls ();
      create function note_poll() returns trigger language plpgsql as 'begin insert into ended_polls default values; return null; end';
      create trigger note_poll after update of handled_events on provider_status for each row
        when (new.events_key = old.events_key) execute function note_poll()`);
    [own, other] = await Promise.all([startFakeStripe(), startFakeStripe()]);
    order = newOrder();
    await withKeyOf(own, async (service) => {
      await service.charge(order);
      // This lists Stripe's payments, whose times move the checkpoint.
      await service.compensate(newOrder());
      await poll(service);
    });
    await database.pool.query(
      "update provider_status set events_since = events_since - interval '1 hour'",
    );
    own.advanceClock(-30 * 60_000);
    own.account.dispute(own.intentOf(order).id);
    assert.deepEqual(await withKeyOf(other, poll), []);
  });
  afterEach(() => Promise.all([own.close(), other.close(), database.drop()]));

  it('finds a dispute once the earlier key is back', async () => {
    assert.deepEqual(await withKeyOf(own, poll), [order]);
  });

  it('finds a dispute with a new key of the right account', async () => {
    assert.deepEqual(await withKeyOf({ ...own, secretKey: own.addKey() }, poll), [order]);
  });

  it('reads that hour only once while replicas with both keys take turns', async () => {
    for (const stripe of [own, other, own]) await withKeyOf(stripe, poll);

    const { params } = own.requests.findLast(({ operation }) => operation === 'list-events')!;
    assert.ok(Number(params['created[gte]']) > own.events.at(-1)!.created);
  });
});
