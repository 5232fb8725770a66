import assert from 'node:assert/strict';
import { ledgerChecks } from '../../src/cli/doctor/ledger-checks.ts';
import { readProvider } from '../../src/cli/doctor/payment-checks.ts';
import { responseOf } from '../../src/orders/responses.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { CONFIRMED, pendingSteps } from '../../src/saga/common/index.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { onDatabases } from '../support/doctor.ts';
import { startServer } from '../support/local-server.ts';
import { anInput, orderStore, PLAN } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

describe('doctor, on the ledgers,', () => {
  let database: TestDatabase;

  beforeEach(async () => {
    database = await createDatabase('orders');
  });
  afterEach(() => database.drop());

  async function openOrder() {
    const start = anInput();
    await orderStore(database.pool).restore(start, start.record);
    return start;
  }

  async function confirmedOrder(paymentId?: string): Promise<string> {
    const start = await openOrder();
    const { id, workflowId, record, input } = start;
    await orderStore(database.pool).saveOutcome(start, {
      outcome: CONFIRMED,
      steps: pendingSteps(orderSaga, id, PLAN).map((step) => ({ ...step, details: { paymentId } })),
      record,
      response: responseOf(CONFIRMED, id, workflowId, input),
      ttlSeconds: 60,
    });
    return id;
  }

  /** @param kindsOf the entries of an order in both ledgers, or the status that the services return instead. */
  async function findings(
    kindsOf: (orderId: string) => string[] | number,
    provider?: string | number,
  ) {
    const { url, close } = await startServer((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'http://service');
      if (pathname === '/provider') {
        return response
          .writeHead(typeof provider === 'number' ? provider : 200)
          .end(JSON.stringify({ provider }));
      }
      const kinds = kindsOf(searchParams.get('orderId') ?? '');
      if (typeof kinds === 'number') return response.writeHead(kinds).end();
      return response.end(JSON.stringify(kinds.map((kind) => ({ kind, key: 'k' }))));
    });
    const env = { DATABASE_URL: database.url, PAYMENT_URL: url, INVENTORY_URL: url };
    const config = parseConfig(env);
    const reading = readProvider(config.payment);
    await Promise.allSettled([reading]);
    const checks = await onDatabases(config, (databases) =>
      ledgerChecks(config, databases, reading),
    ).finally(close);
    return checks.map(({ state, name, detail }) => `${state} ${name} ${detail}`).join('\n');
  }

  const BOTH = ['charge', 'reserve'];

  it('passes if they have each confirmed order, whatever they have of an open one', async () => {
    const known = await confirmedOrder();
    await openOrder();

    assert.match(
      await findings((id) => (id === known ? BOTH : [])),
      /^ok payment .*\nok inventory /,
    );
  });

  it('reports a lost order, even if newer ones have come in since', async () => {
    const lost = await confirmedOrder();
    await confirmedOrder();

    assert.match(
      await findings((id) => (id === lost ? [] : BOTH)),
      new RegExp(`^fail payment .* 1 of the 2 .*${lost}.*\nwarn inventory .* 1 of the 2 .*${lost}`),
    );
  });

  it('does not take a tombstone or an authorization for the lost effect', async () => {
    await confirmedOrder();

    assert.match(await findings(() => ['authorize', 'void']), /^fail .*\nwarn /);
  });

  it('expects a provider to know its own payments, but not those of the demo', async () => {
    await confirmedOrder();
    const paid = await confirmedOrder('pi_1');

    assert.match(await findings((id) => (id === paid ? BOTH : []), 'stripe'), /^ok payment /);
    assert.match(await findings(() => [], 'stripe'), /^fail payment .* 1 of the 1 /);
  });

  it('does not judge the payments while it cannot tell whether there is a provider', async () => {
    await confirmedOrder();

    assert.doesNotMatch(await findings(() => [], 503), /payment ledger/);
  });

  it('leaves a service that has no ledger, or is down, to its own check', async () => {
    await confirmedOrder();

    for (const status of [404, 503]) assert.equal(await findings(() => status), '');
  });

  it('says nothing before the first confirmed order', async () => {
    assert.equal(await findings(() => []), '');
  });
});
