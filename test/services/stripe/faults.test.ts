/** Judges the service by the fake's own records, while calls to Stripe and to Postgres fail. */
import assert from 'node:assert/strict';
import type pg from 'pg';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { SEED } from '../../support/seed.ts';
import { brokenClauses } from './conformance.ts';
import { FAULTS } from '../../support/fake-stripe/faults.ts';
import type { Fault, Operation } from '../../support/fake-stripe/faults.ts';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { definite, newOrder, startStripeService, TOKEN } from './service.ts';
import type { Response, StripeService } from './service.ts';

type Call = (service: StripeService, orderId: string) => Promise<Response>;
type Money = ReturnType<FakeStripe['moneyOf']>;

const charge: Call = (service, id) => service.charge(id);
const decline: Call = (service, id) => service.charge(id, { paymentMethod: 'pm_declined' });
const pend: Call = (service, id) => service.charge(id, { paymentMethod: 'pm_requires_action' });
const authorize: Call = (service, id) => service.authorize(id);
const capture: Call = (service, id) => service.capture(id);
const refund: Call = (service, id) => service.refund(id, 300);
const compensate: Call = (service, id) => service.compensate(id);

/** Each story's calls with their statuses, and what it leaves charged. */
const STORIES: Readonly<Record<string, readonly [kept: number, ...(readonly [Call, number])[]]>> = {
  'partly refunded': [700, [charge, 201], [refund, 201]],
  compensated: [0, [charge, 201], [compensate, 200], [charge, 409]],
  declined: [0, [decline, 402]],
  expired: [0, [pend, 202], [compensate, 200]],
  captured: [1000, [authorize, 201], [capture, 201]],
  'sold out': [0, [authorize, 201], [compensate, 200], [capture, 409]],
};

function assertMoney(money: Money, kept: number, message: string): void {
  const { charges, charged, refunded, held, open } = money;
  const seen = `${message}: ${JSON.stringify(money)}`;
  assert.deepEqual([charges <= 1, charged - refunded, held, open], [true, kept, 0, 0], seen);
}

describe('the payment service in Stripe mode, under faults', () => {
  let database: TestDatabase;
  let stripe: FakeStripe;
  let services: StripeService[];

  async function start(pool = database.pool): Promise<StripeService> {
    services.push(await startStripeService(pool, stripe));
    return services.at(-1)!;
  }

  beforeEach(async () => {
    [database, stripe] = await Promise.all([createDatabase('payment'), startFakeStripe()]);
    services = [];
  });
  afterEach(async () => {
    await Promise.all(services.map(({ app }) => app.close()));
    await Promise.all([stripe.close(), database.drop()]);
  });

  it('passes every conformance clause', async () => {
    const url = await (await start()).app.listen({ host: '127.0.0.1', port: 0 });

    assert.deepEqual(await brokenClauses(url, TOKEN), []);
    for (const { metadata } of stripe.account.intents()) {
      assertMoney(stripe.moneyOf(metadata['order_id']!), 0, 'after the check');
    }
  });

  it('moves money once, whichever call to Stripe fails in whichever way', async () => {
    // A fake for each case, so that the SDK's pauses after a cut connection overlap.
    async function runStories(fault: Fault, operation: Operation): Promise<void> {
      const fake = await startFakeStripe();
      const service = await startStripeService(database.pool, fake);
      try {
        for (const [name, [kept, ...calls]] of Object.entries(STORIES)) {
          // That refund needs an operator; adapter.test.ts covers it.
          if (kept === 700 && operation === 'refund' && fault === 'error-before') continue;
          const [orderId, message] = [newOrder(), `${name}, ${operation}, ${fault}`];
          fake.fail(operation, fault, 2);
          for (const [call, status] of calls) {
            assert.equal((await definite(() => call(service, orderId))).status, status, message);
          }
          fake.heal();
          await fake.deliverLate();
          assertMoney(fake.moneyOf(orderId), kept, message);
        }
      } finally {
        await service.app.close();
        await fake.close();
      }
    }

    const operations = ['create', 'confirm', 'capture', 'cancel', 'refund'] as const;
    await Promise.all(FAULTS.flatMap((fault) => operations.map((one) => runStories(fault, one))));
  });

  it('keeps no money if a process stops at any statement, and resumes after the compensation', async () => {
    let countdown = 0;
    let stop = (): Promise<void> => Promise.resolve();
    const query = async (text: string, values?: unknown[]): Promise<unknown> => {
      if (--countdown === 0) await stop();
      const result = await database.pool.query(text, values);
      if (--countdown === 0) await stop();
      return result;
    };
    const pool = {
      query,
      connect: database.pool.connect.bind(database.pool),
    } as unknown as pg.Pool;
    const [frozen, healthy] = [await start(pool), await start()];
    await frozen.compensate(newOrder());

    for (const calls of [[charge], [decline], [pend], [authorize, capture], [charge, compensate]]) {
      for (let at = 1, hasStopped = true; hasStopped; at += 1) {
        const orderId = newOrder();
        let outcome: Response | undefined;
        countdown = at;
        stop = async () => {
          outcome = await definite(() => compensate(healthy, orderId));
          stripe.expireKeys();
        };
        for (const call of calls) await call(frozen, orderId);
        hasStopped = outcome !== undefined;
        if (outcome === undefined) continue;
        const money = stripe.moneyOf(orderId);
        assertMoney(money, 0, `stopped at ${at}`);
        assert.match(outcome.summary, money.charges === 0 ? /^200 voided/ : /^200 .*refunded/);
      }
    }
  });

  it('loses and doubles no money when two processes get every call under random faults', async () => {
    const both = [await start(), await start()];
    const except = (operation: string, fault: string) =>
      operation === 'refund' && fault === 'error-before';
    stripe.setRandomFaults({ seed: SEED, rate: 0.2, except });
    const orders = Object.entries(STORIES).flatMap((story) =>
      Array.from({ length: 15 }, () => [newOrder(), ...story] as const),
    );

    await Promise.all(
      orders.map(async ([orderId, name, [, ...calls]]) => {
        for (const [call, status] of calls) {
          const responses = await Promise.all(
            both.map((one) => definite(() => call(one, orderId))),
          );
          assert.deepEqual(
            responses.map((response) => response.status),
            [status, status],
            name,
          );
        }
      }),
    );

    for (const [orderId, name, [kept]] of orders) assertMoney(stripe.moneyOf(orderId), kept, name);
    assert.doesNotMatch(both.map((one) => one.log()).join(), /"level":50/);
  });
});
