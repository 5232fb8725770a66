/** Measures the reads at Stripe for bench/README.md. It takes about three minutes. */
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripe } from '../../support/fake-stripe/server.ts';
import { takeTurn } from '../../../src/services/payment/adapter/schedule.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { newOrder, startStripeService } from './service.ts';
import type { StripeService } from './service.ts';

const DAY_SECONDS = 86_400;

describe("the payment service's reads at Stripe", function () {
  this.timeout(600_000);
  let database: TestDatabase;
  let stripe: FakeStripe;
  let replicas: StripeService[];

  const start = (count: number) =>
    Promise.all(Array.from({ length: count }, () => startStripeService(database.pool, stripe)));

  beforeEach(async () => void (database = await createDatabase('payment')));
  afterEach(async () => {
    await Promise.all(replicas.map(({ app }) => app.close()));
    await Promise.all([stripe.close(), database.drop()]);
  });

  it('times the first charges beside 35,000 foreign payments, at 0.8 s a page', async () => {
    stripe = await startFakeStripe({ listLatencyMs: 800 });
    stripe.addForeignPayments(35_000, 7 * DAY_SECONDS * 1_000);
    replicas = await start(1);

    for (const name of ['first', 'second', 'third']) {
      const startedAt = Date.now();
      const { status } = await replicas[0]!.charge(newOrder());
      process.stdout.write(`${name} charge: ${status} after ${Date.now() - startedAt} ms\n`);
    }
  });

  it('counts the reads of five replicas in the 30 days after one payment', async () => {
    stripe = await startFakeStripe();
    replicas = await start(5);
    await replicas[0]!.charge(newOrder());
    let listings = 0;

    // Time passes by moving the stored times back, in short steps while the pauses are short.
    for (let seconds = 0; seconds < 30 * DAY_SECONDS;) {
      const step = seconds < 9_000 ? 5 : 300;
      const back = (column: string): string => `${column} = ${column} - interval '${step} s'`;
      await database.pool.query(
        `update provider_payments set ${back('created_at')};
         update provider_status set ${back('polled_at')}, ${back('listed_at')}`,
      );
      await Promise.all(replicas.map((one) => one.send('/changes')));
      // The replicas' own timers are too slow for this clock. An idle listing is one read.
      if (await takeTurn(database.pool, 'payments')) listings += 1;
      seconds += step;
    }
    process.stdout.write(`${stripe.reads() + listings} reads\n`);
  });
});
