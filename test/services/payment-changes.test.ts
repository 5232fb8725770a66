import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { buildPaymentApp } from '../../src/services/payment/app.ts';
import type {
  ChangePage,
  ChargeDetails,
  ChargeMoney,
} from '../../src/services/payment/payments.ts';
import type { TotalsPage } from '../../src/services/payment/payments.ts';
import { until } from '../support/until.ts';
import { slugOf, startService } from './service-harness.ts';
import type { ServiceResponse, ServiceUnderTest } from './service-harness.ts';

describe('the demo payment service’s changes', () => {
  let payment: ServiceUnderTest;
  const notified: string[] = [];

  before(async () => {
    const notify = (orderId: string) => Promise.resolve(void notified.push(orderId));
    payment = await startService('payment', (deps) => buildPaymentApp({ ...deps, notify }));
  });
  after(() => payment.stop());

  const get = async <T>(path: string): Promise<T> => (await payment.send('GET', path)).body as T;

  async function anOrder(paymentMethod = 'pm_ok') {
    const orderId = `ORD-${randomUUID()}`;
    const key = `${orderId}:pay`;
    const charge = () =>
      payment.post('/charges', key, { orderId, amount: 1000, currency: 'USD', paymentMethod });
    const read = () => get<ChargeDetails & ChargeMoney>(`/charges/${key}`);
    await charge();
    return {
      orderId,
      key,
      charge,
      read,
      compensate: () => payment.post('/refunds', `${orderId}:comp`, { orderId, chargeKey: key }),
      refund: (amount: number, id = 0) =>
        payment.post(`/charges/${key}/refunds`, `${orderId}:${id}`, { orderId, amount }),
      rehearse: (name: string, body: object = {}) =>
        payment.send('POST', `/demo/orders/${orderId}/${name}`, body),
      refunds: async () =>
        (await read()).providerRefunds.map((one) =>
          [
            one.isCompensation ? 'compensation' : one.origin,
            one.amount,
            one.status,
            one.pendingReason ?? one.failureCode ?? [],
          ]
            .flat()
            .join(' '),
        ),
    };
  }
  const codeOf = (response: ServiceResponse) =>
    [
      response.status,
      slugOf(response),
      response.body['failureCode'] ?? response.body['pendingReason'],
    ]
      .join(' ')
      .trim();

  async function changesSince(cursor?: string): Promise<{ keys: string[]; cursor: string }> {
    const page = await get<ChangePage>(
      `/changes${cursor === undefined ? '' : `?cursor=${cursor}`}`,
    );
    const rest = page.hasMore ? await changesSince(page.cursor) : { keys: [], cursor: page.cursor };
    return { ...rest, keys: [...page.changes.map(({ chargeKey }) => chargeKey), ...rest.keys] };
  }

  it('gives a read a higher version than one that was made while the clock was ahead', async () => {
    const order = await anOrder();
    const hourMicroseconds = 3_600e6;
    const version = (await order.read()).version + hourMicroseconds;
    await payment.pool.query('update view_versions set version = $2 where charge_key = $1', [
      order.key,
      version,
    ]);

    assert.ok((await order.read()).version > version);
  });

  it('starts again after a cursor from the future', async () => {
    const order = await anOrder();
    await order.refund(100);

    const { keys } = await changesSince(String((Date.now() + 3_600_000) * 1_000));

    assert.ok(keys.includes(order.key));
  });

  it('counts an outside refund against the charge, and notifies the API unless told not to', async () => {
    const order = await anOrder();
    const { version } = await order.read();

    const made = await order.rehearse('refunds', { amount: 600 });
    await order.rehearse('refunds', { amount: 100, notify: false });

    assert.ok(Number(made.body['version']) > version);
    assert.deepEqual(
      notified.filter((id) => id === order.orderId),
      [order.orderId],
    );
    assert.equal(codeOf(await order.refund(301)), '422 refund-failed amount_too_large');
    assert.equal((await order.compensate()).body['outcome'], 'refunded');
    assert.deepEqual(await order.refunds(), [
      'provider 600 succeeded',
      'provider 100 succeeded',
      'compensation 300 succeeded',
    ]);
  });

  it('frees the amount of a refund that fails later', async () => {
    const order = await anOrder();
    await order.refund(1000);

    await order.rehearse('refund-result', { status: 'failed', failureCode: 'lost_or_stolen_card' });

    assert.equal(codeOf(await order.refund(1000)), '422 refund-failed lost_or_stolen_card');
    assert.deepEqual(await payment.kinds(order.orderId), ['charge']);
    assert.equal((await order.refund(1000, 1)).status, 201);
    assert.deepEqual(await order.refunds(), [
      'api 1000 failed lost_or_stolen_card',
      'api 1000 succeeded',
    ]);
  });

  it('refunds a compensated charge only once its compensation has failed', async () => {
    const order = await anOrder();
    await order.compensate();
    assert.equal(codeOf(await order.refund(1000)), '422 refund-failed nothing_charged');

    await order.rehearse('refund-result', { status: 'failed' });

    assert.equal(
      codeOf(await order.compensate()),
      '422 refund-needs-operator expired_or_canceled_card',
    );
    assert.equal((await order.refund(1000, 1)).status, 201);
    assert.equal((await order.compensate()).body['outcome'], 'already-refunded');
    assert.deepEqual(await payment.kinds(order.orderId), ['charge', 'refund']);
  });

  it('keeps the refunds of pm_refund_pending pending until they get a result', async () => {
    const order = await anOrder('pm_refund_pending');

    assert.equal((await order.refund(400)).status, 202);
    assert.equal(codeOf(await order.compensate()), '503 provider-unavailable insufficient_funds');
    assert.equal(codeOf(await order.charge()), '409 charge-voided');
    assert.deepEqual(await order.refunds(), [
      'api 400 pending insufficient_funds',
      'compensation 600 pending insufficient_funds',
    ]);
    assert.deepEqual(await payment.kinds(order.orderId), ['charge']);

    await order.rehearse('refund-result', {
      status: 'succeeded',
      id: (await order.read()).providerRefunds[0]?.id,
    });
    assert.deepEqual(
      [(await order.refund(400)).status, (await order.compensate()).status],
      [201, 503],
    );
    await order.rehearse('refund-result', { status: 'succeeded' });
    assert.deepEqual(
      [(await order.compensate()).status, (await order.read()).state],
      [200, 'refunded'],
    );
  });

  it('rejects refunds while a dispute rules them out', async () => {
    const order = await anOrder();

    await order.rehearse('dispute', { reason: 'duplicate' });

    const { dispute } = await order.read();
    assert.deepEqual(dispute, {
      id: dispute?.id,
      status: 'needs_response',
      amount: 1000,
      reason: 'duplicate',
    });
    assert.equal(codeOf(await order.refund(1)), '422 refund-failed charge_disputed');
    assert.equal(codeOf(await order.compensate()), '422 refund-needs-operator charge_disputed');
    await order.rehearse('dispute', { status: 'won' });
    assert.deepEqual((await order.read()).dispute, { ...dispute, status: 'won' });
    assert.equal((await order.compensate()).body['outcome'], 'refunded');
  });

  it('cannot cancel a bank debit, and reports its late payment as a change', async () => {
    const order = await anOrder('pm_bank_debit');
    const { cursor } = await changesSince();
    assert.equal(codeOf(await order.compensate()), '422 refund-needs-operator');
    assert.equal((await order.read()).amountCharged, 0);

    await order.rehearse('payment-result', { status: 'succeeded' });

    assert.equal((await order.read()).amountCharged, 1000);
    assert.deepEqual((await changesSince(cursor)).keys, [order.key]);
  });

  it('lists a pending payment however it settles, and no payment that never was pending', async () => {
    for (const path of ['/charges', '/authorizations']) {
      const pay = async (paymentMethod: string) => {
        const orderId = `ORD-${randomUUID()}`;
        const body = { orderId, amount: 1000, currency: 'USD', paymentMethod };
        await payment.post(path, `${orderId}:pay`, body);
        return { orderId, chargeKey: `${orderId}:pay` };
      };
      const { cursor } = await changesSince();
      const { orderId, chargeKey } = await pay('pm_ok');
      await payment.post(`/charges/${chargeKey}/capture`, `${orderId}:cap`, { orderId });
      await pay('pm_declined');
      const pending = () => pay('pm_requires_action');
      const [approved, declined, expired] = [await pending(), await pending(), await pending()];
      assert.deepEqual((await changesSince(cursor)).keys, []);

      const settle = (id: string, status: string) =>
        payment.send('POST', `/demo/orders/${id}/payment-result`, { status });
      await settle(approved.orderId, 'succeeded');
      await settle(declined.orderId, 'failed');
      await payment.post('/refunds', `${expired.orderId}:comp`, expired);

      assert.deepEqual(
        (await changesSince(cursor)).keys,
        [approved, declined, expired].map((one) => one.chargeKey),
      );
    }
  });

  it('says why a rehearsal does not apply', async () => {
    const [paid, declined] = [await anOrder(), await anOrder('pm_declined')];
    const cases: readonly (readonly [ServiceResponse, number, RegExp])[] = [
      [await payment.send('POST', '/demo/orders/none/dispute', {}), 404, /none has no payment/],
      [await paid.rehearse('refunds', { amount: 1001 }), 422, /amount_too_large/],
      [await paid.rehearse('refund-result', { status: 'succeeded' }), 404, /no pending refund/],
      [await paid.rehearse('dispute', { status: 'open' }), 400, /status/],
      [await paid.rehearse('dispute', { amount: 1001 }), 400, /amount must not exceed/],
      [
        await paid.rehearse('payment-result', { status: 'failed' }),
        404,
        /is charged, and not pending/,
      ],
      [await declined.rehearse('dispute'), 404, /is declined/],
    ];

    for (const [{ status, body }, expected, says] of cases) {
      assert.equal(status, expected);
      assert.match(String(body['detail']), says);
    }
  });

  it('skips no change that commits after a later one', async () => {
    const [slow, fast] = [await anOrder(), await anOrder()];
    const { cursor } = await changesSince();
    const tx = await payment.pool.connect();
    await tx.query('begin');
    await tx.query(`insert into disputes values ($1, 'lost', 1, 'general')`, [slow.key]);
    await fast.refund(1);

    const reading = changesSince(cursor);
    const waiting = `select from pg_locks where locktype = 'advisory' and not granted`;
    await until(async () => (await tx.query(waiting)).rowCount !== 0);
    await tx.query('commit').finally(() => tx.release());

    assert.deepEqual((await reading).keys, [slow.key, fast.key]);
  });

  it('pages changes and totals, also through equal times, and goes on after a restore', async () => {
    await payment.pool.query(`
      insert into charges (charge_key, kind, order_id, amount_minor, currency, created_at)
      select 'bulk' || n, 'charge', 'bulk' || n, 10, 'EUR', '2020-01-01Z' from generate_series(1, 250) as n`);
    const start = await changesSince();
    await payment.pool
      .query(`insert into partial_refunds (refund_key, charge_key, order_id, amount_minor)
      select 'of ' || charge_key, charge_key, order_id, 3 from charges where order_id like 'bulk%'`);

    const { keys, cursor } = await changesSince(start.cursor);
    const totals: TotalsPage['payments'][number][] = [];
    for (let next: string | null = ''; next !== null;) {
      const period = 'from=2020-01-01T00:00:00Z&to=2020-01-02T00:00:00Z';
      const page: TotalsPage = await get(
        `/provider/payments?${period}${next && `&cursor=${next}`}`,
      );
      totals.push(...page.payments);
      next = page.cursor;
    }
    await payment.pool.query('delete from charge_changes');
    const order = await anOrder();
    await order.refund(1);

    assert.deepEqual([keys.length, new Set(keys).size], [250, 250]);
    assert.deepEqual(totals.map(({ chargeKey }) => chargeKey).sort(), keys.sort());
    assert.ok(totals.every((one) => one.amountCharged === 10 && one.amountRefunded === 3));
    assert.deepEqual((await changesSince(cursor)).keys, [order.key]);
  });
});
