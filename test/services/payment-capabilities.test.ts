import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { buildPaymentApp } from '../../src/services/payment/app.ts';
import { slugOf, startService } from './service-harness.ts';
import type { ServiceResponse, ServiceUnderTest } from './service-harness.ts';

const PENDING = { paymentMethod: 'pm_requires_action' };

describe('the demo payment service’s capabilities', () => {
  let payment: ServiceUnderTest;
  const notified: string[] = [];

  before(async () => {
    const notify = (orderId: string) => Promise.resolve(void notified.push(orderId));
    payment = await startService('payment', (deps) => buildPaymentApp({ ...deps, notify }));
  });
  after(() => payment.stop());

  function anOrder(changes: object = {}, orderId = `ORD-${randomUUID()}`) {
    const key = `${orderId}:pay`;
    const path = `/charges/${encodeURIComponent(key)}`;
    const body = { orderId, amount: 1000, currency: 'USD', paymentMethod: 'pm_ok', ...changes };
    const read = async () => (await payment.send('GET', path)).body;
    return {
      orderId,
      key,
      path,
      read,
      charge: (at = '/charges') => payment.post(at, key, body),
      capture: () => payment.post(`${path}/capture`, `${orderId}:cap`, { orderId }),
      compensate: () => payment.post('/refunds', `${orderId}:comp`, { orderId, chargeKey: key }),
      refund: (amount: number, id = 0) =>
        payment.post(`${path}/refunds`, `${orderId}:${id}:refund`, { orderId, amount }),
      page: async () => new URL(((await read())['nextAction'] as { url: string }).url).pathname,
      ledger: async () =>
        (await payment.entries(orderId)).map((one) => `${one.kind} ${Reflect.get(one, 'amount')}`),
    };
  }
  const submit = (url: string, result: string) =>
    payment.app.inject({
      method: 'POST',
      url,
      headers: { 'content-type': 'application/x-www-form-urlencoded', origin: 'null' },
      payload: `result=${result}`,
    });
  const problemOf = (response: ServiceResponse) => [response.status, slugOf(response)];

  describe('a pending payment', () => {
    for (const [path, state, ledger] of [
      ['/charges', 'charged', ['charge 1000']],
      ['/authorizations', 'authorized', ['authorize 1000']],
    ] as const) {
      it(`to ${path} is ${state} by its approval, and a later decline changes nothing`, async () => {
        const order = anOrder(PENDING);
        const pending = await order.charge(path);
        const page = await order.page();
        assert.deepEqual(
          [pending.status, pending.body],
          [202, { chargeKey: order.key, status: 'pending' }],
        );
        assert.deepEqual(problemOf(await order.capture()), [402, 'payment-declined']);
        assert.deepEqual(await order.ledger(), []);

        const approved = await submit(page, 'approve');
        await submit(page, 'decline');

        assert.match(approved.body, /Payment approved/);
        assert.ok(notified.includes(order.orderId));
        assert.equal((await order.charge(path)).status, 201);
        const details = await order.read();
        assert.deepEqual([details['state'], details['nextAction']], [state, undefined]);
        assert.deepEqual(await order.ledger(), ledger);
      });
    }

    it('is declined on its page, which then redirects to the return URL', async () => {
      const order = anOrder({ ...PENDING, returnUrl: 'https://shop.test/zurück?a=1' });
      await order.charge();

      const { statusCode, headers } = await submit(await order.page(), 'decline');

      assert.deepEqual(
        [statusCode, headers.location],
        [303, `https://shop.test/zur%C3%BCck?a=1&orderId=${order.orderId}`],
      );
      const { status, body } = await order.charge();
      assert.deepEqual([status, body['declineCode']], [402, 'authentication_failed']);
      assert.equal((await order.read())['declineCode'], 'authentication_failed');
      assert.deepEqual(await order.ledger(), []);
    });

    for (const [returnUrl, expected] of [
      ['https://shop.test/done?a=b%20c#top', 'https://shop.test/done?a=b%20c&orderId=ID#top'],
      ['my-shop://checkout/完了', 'my-shop://checkout/%E5%AE%8C%E4%BA%86?orderId=ID'],
      ['https://shop.test/?orderId=1042', 'https://shop.test/?orderId=1042'],
      ['my-shop://done?a=b%20c&order%49d=', 'my-shop://done?a=b%20c&order%49d='],
      ['https://shop.test/?my_orderId=1', 'https://shop.test/?my_orderId=1&orderId=ID'],
      ['JavaScript://%0Aalert(1)', undefined],
      ['data://text/html,hello', undefined],
    ] as const) {
      it(`returns to ${expected ?? 'nowhere'} for ${returnUrl}, and links there afterwards`, async () => {
        const order = anOrder({ ...PENDING, returnUrl });
        await order.charge();
        const page = await order.page();

        const { headers } = await submit(page, 'approve');

        const url = expected?.replace('ID', order.orderId);
        const link = /href="(.*?)"/.exec((await payment.app.inject(page)).body)?.[1];
        assert.deepEqual([headers.location, link?.replaceAll('&#38;', '&')], [url, url]);
      });
    }

    it('is the same charge with and without its description', async () => {
      const { orderId, charge } = anOrder(PENDING);
      await charge();

      const repeat = await anOrder({ ...PENDING, description: 'Two books' }, orderId).charge();

      assert.equal(repeat.status, 202);
    });

    it('stays pending after a wrong form or a wrong URL', async () => {
      const order = anOrder(PENDING);
      await order.charge();
      const page = await order.page();

      const wrong = [
        await submit(page, 'maybe'),
        await submit(`${page}x`, 'approve'),
        await submit(`${page}%00`, 'approve'),
      ];

      assert.deepEqual(
        wrong.map(({ statusCode }) => statusCode),
        [400, 404, 404],
      );
      assert.match(wrong[0]!.body, /result/);
      assert.equal((await order.charge()).status, 202);
    });

    it('shows its amount, and markup in the order id as text', async () => {
      const order = anOrder(PENDING, '<b>bold</b>');
      await order.charge();

      const { body } = await payment.app.inject(await order.page());

      assert.match(body, /\$10\.00.* &#60;b&#62;bold/);
    });

    it('ends refunded or voided when its approval races its compensation', async () => {
      const race = async (_: unknown, index: number) => {
        const order = anOrder(PENDING);
        await order.charge();
        const page = await order.page();
        const calls = [() => submit(page, 'approve'), () => order.compensate()];
        // The first two rounds run in turn, so that both endings occur.
        if (index < 2) await calls.splice(index, 1)[0]!();
        await Promise.all(calls.map((call) => call()));
        assert.deepEqual(problemOf(await order.charge()), [409, 'charge-voided']);
        return (await order.ledger()).join();
      };

      const endings = new Set(await Promise.all(Array.from({ length: 20 }, race)));

      assert.deepEqual([...endings].sort(), ['charge 1000,refund 1000', 'void 0']);
    });
  });

  it('lists authorize and charge for a captured hold, and authorize and void for a cancelled one', async () => {
    const [captured, cancelled] = [anOrder(), anOrder()];
    const first = await captured.charge('/authorizations');
    await cancelled.charge('/authorizations');

    await Promise.all([captured.capture(), cancelled.compensate()]);

    assert.deepEqual(await captured.ledger(), ['authorize 1000', 'charge 1000']);
    assert.deepEqual(await cancelled.ledger(), ['authorize 1000', 'void 0']);
    assert.deepEqual((await captured.charge('/authorizations')).body, first.body);
    assert.deepEqual(problemOf(await captured.charge()), [409, 'idempotency-key-reused']);
    const calls = await payment.calls(captured.orderId);
    assert.deepEqual(
      calls.filter(({ effect }) => effect).map(({ operation }) => operation),
      ['charge', 'capture'],
    );
  });

  it('rejects the capture, refund and compensation of another order’s hold', async () => {
    const { key, path, charge, ledger } = anOrder();
    await charge('/authorizations');
    const orderId = 'another';

    for (const response of [
      await payment.post(`${path}/capture`, randomUUID(), { orderId }),
      await payment.post(`${path}/refunds`, randomUUID(), { orderId, amount: 1 }),
      await payment.post('/refunds', randomUUID(), { orderId, chargeKey: key }),
    ]) {
      assert.deepEqual(problemOf(response), [422, 'order-mismatch']);
    }
    assert.deepEqual(await ledger(), ['authorize 1000']);
  });

  it('injects a fault into a capture', async () => {
    const order = anOrder();
    await order.charge('/authorizations');
    const { orderId } = order;
    await payment.setFaults({ operation: 'capture', orderId, fault: 'error-before', times: 1 });

    assert.deepEqual([(await order.capture()).status, (await order.capture()).status], [500, 201]);
  });

  describe('a partial refund', () => {
    it('succeeds three times among twenty of 300 on a charge of 1000', async () => {
      const order = anOrder();
      await order.charge();

      const responses = await Promise.all(
        Array.from({ length: 20 }, (_, id) => order.refund(300, id)),
      );

      const failed = responses.filter(({ status }) => status !== 201);
      assert.deepEqual(
        failed.map(({ body }) => body['failureCode']),
        Array(17).fill('amount_too_large'),
      );
      assert.deepEqual(await order.ledger(), [
        'charge 1000',
        'refund 300',
        'refund 300',
        'refund 300',
      ]);
    });

    it('of everything leaves nothing to compensate, and its repeat still succeeds', async () => {
      const amount = Number.MAX_SAFE_INTEGER;
      const order = anOrder({ amount });
      await order.charge();
      const first = await order.refund(amount);

      const { body } = await order.compensate();

      assert.deepEqual(body, { outcome: 'already-refunded' });
      assert.deepEqual((await order.refund(amount)).body, first.body);
      assert.deepEqual(problemOf(await order.charge()), [409, 'charge-voided']);
      assert.deepEqual(await order.ledger(), [`charge ${amount}`, `refund ${amount}`]);
      const refundKey = first.body['refundKey'];
      assert.deepEqual((await order.read())['refunds'], [
        { refundKey, amount, status: 'succeeded' },
      ]);
    });
  });
});
