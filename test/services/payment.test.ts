import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { buildPaymentApp } from '../../src/services/payment/app.ts';
import { slugOf, startService } from './service-harness.ts';
import type { ServiceResponse, ServiceUnderTest } from './service-harness.ts';

describe('payment service', () => {
  let payment: ServiceUnderTest;

  before(async () => {
    payment = await startService('payment', buildPaymentApp);
  });
  after(() => payment.stop());

  const anOrder = () => {
    const orderId = `ORD-${randomUUID()}`;
    const key = `${orderId}:pay`;
    const body = { orderId, amount: 1000, currency: 'JPY', paymentMethod: 'pm_ok' };
    return {
      orderId,
      key,
      body,
      charge: (changes: object = {}) => payment.post('/charges', key, { ...body, ...changes }),
      refund: (compensationKey = `${orderId}:comp:pay`, changes: object = {}) =>
        payment.post('/refunds', compensationKey, { orderId, chargeKey: key, ...changes }),
    };
  };
  type Order = ReturnType<typeof anOrder>;
  const effects = async ({ orderId }: Order) =>
    (await payment.calls(orderId)).map(({ effect }) => effect);
  const outcomeOf = ({ status, body }: ServiceResponse) => [status, body['outcome']];

  describe('a large amount', () => {
    for (const amount of [15_000_000, 2 ** 31, Number.MAX_SAFE_INTEGER]) {
      it(`${amount} is exact in the charge, its repeat, its refund and the ledger`, async () => {
        const order = anOrder();

        const responses = [await order.charge({ amount }), await order.charge({ amount })];
        await order.refund();

        const amounts = [
          ...responses.map(({ body }) => body),
          ...(await payment.entries(order.orderId)),
        ];
        assert.deepEqual(
          amounts.map((one) => (one as { amount?: unknown }).amount),
          [amount, amount, amount, amount],
        );
      });
    }

    it('cannot be refunded as 0 by a process that knows only the 32-bit column', async () => {
      const order = anOrder();
      await order.charge({ amount: 2 ** 31 });

      const refunding = payment.pool.query(
        `insert into refunds (charge_key, refund_key, order_id, amount_minor, currency)
         select charge_key, 'old', order_id, amount_minor, currency from charges where charge_key = $1`,
        [order.key],
      );

      await assert.rejects(refunding, /refunds_amount_check/);
    });
  });

  describe('a charge', () => {
    it('returns 201 with the charge and writes one ledger entry', async () => {
      const order = anOrder();

      const response = await order.charge();

      assert.equal(response.status, 201);
      const { createdAt, ...charge } = response.body;
      assert.deepEqual(charge, {
        chargeKey: order.key,
        orderId: order.orderId,
        amount: 1000,
        currency: 'JPY',
      });
      assert.deepEqual(await payment.entries(order.orderId), [
        {
          kind: 'charge',
          key: order.key,
          orderId: order.orderId,
          amount: 1000,
          currency: 'JPY',
          createdAt,
        },
      ]);
    });

    it('returns the same charge when it is repeated', async () => {
      const order = anOrder();
      const first = await order.charge();

      const second = await order.charge();

      assert.deepEqual([second.status, second.body], [first.status, first.body]);
      assert.deepEqual(await payment.kinds(order.orderId), ['charge']);
      assert.deepEqual(await effects(order), [true, false]);
    });

    it('is made once by 30 concurrent calls', async () => {
      const order = anOrder();

      const responses = await Promise.all(Array.from({ length: 30 }, () => order.charge()));

      for (const response of responses) {
        assert.deepEqual([response.status, response.body], [201, responses[0]!.body]);
      }
      assert.deepEqual(await payment.kinds(order.orderId), ['charge']);
      assert.equal((await effects(order)).filter(Boolean).length, 1);
    });

    for (const change of [
      { amount: 1001 },
      { currency: 'EUR' },
      { orderId: 'another' },
      { paymentMethod: 'pm_declined' },
    ]) {
      it(`is rejected if its key is reused with another ${Object.keys(change)[0]}`, async () => {
        const order = anOrder();
        await order.charge();

        const response = await order.charge(change);

        assert.deepEqual([response.status, slugOf(response)], [409, 'idempotency-key-reused']);
        assert.deepEqual(await payment.kinds(order.orderId), ['charge']);
        assert.deepEqual(await payment.kinds('another'), []);
      });
    }

    for (const paymentMethod of ['pm_declined', 'pm_unheard_of']) {
      it(`with ${paymentMethod} stores a decline without a ledger entry`, async () => {
        const order = anOrder();

        const responses = [
          await order.charge({ paymentMethod }),
          await order.charge({ paymentMethod }),
        ];

        for (const response of responses) {
          assert.deepEqual([response.status, slugOf(response)], [402, 'payment-declined']);
        }
        assert.deepEqual(await payment.entries(order.orderId), []);
        assert.deepEqual(await effects(order), [false, false]);
      });
    }

    it('cannot follow a decline under the same key', async () => {
      const order = anOrder();
      await order.charge({ paymentMethod: 'pm_declined' });

      const response = await order.charge({ paymentMethod: 'pm_ok' });

      assert.deepEqual([response.status, slugOf(response)], [409, 'idempotency-key-reused']);
      assert.deepEqual(await payment.entries(order.orderId), []);
    });
  });

  describe('a refund', () => {
    it('refunds the charge once, even under different compensation keys', async () => {
      const order = anOrder();
      await order.charge();

      const responses = [
        await order.refund('u1' + order.orderId),
        await order.refund('u1' + order.orderId),
        await order.refund('u2' + order.orderId),
      ];

      assert.deepEqual(responses.map(outcomeOf), [
        [200, 'refunded'],
        [200, 'already-refunded'],
        [200, 'already-refunded'],
      ]);
      const entries = await payment.entries(order.orderId);
      assert.deepEqual(
        entries.map(({ kind, key }) => [kind, key]),
        [
          ['charge', order.key],
          ['refund', 'u1' + order.orderId],
        ],
      );
      assert.deepEqual(await effects(order), [true, true, false, false]);
    });

    it('blocks its charge, whose repeat no longer returns 201', async () => {
      const order = anOrder();
      await order.charge();
      await order.refund();

      const response = await order.charge();

      assert.deepEqual([response.status, slugOf(response)], [409, 'charge-voided']);
      assert.deepEqual(await payment.kinds(order.orderId), ['charge', 'refund']);
    });

    it('that comes before its charge voids the key, and returns voided for each repeat', async () => {
      const order = anOrder();

      const compensations = [
        await order.refund('v1' + order.orderId),
        await order.refund('v2' + order.orderId),
      ];
      const late = await order.charge();
      const repeated = await order.refund('v1' + order.orderId);

      assert.deepEqual([...compensations, repeated].map(outcomeOf), Array(3).fill([200, 'voided']));
      assert.deepEqual([late.status, slugOf(late)], [409, 'charge-voided']);
      const [entry, ...rest] = await payment.entries(order.orderId);
      const { createdAt, ...voided } = entry as unknown as Record<string, unknown>;
      assert.equal(typeof createdAt, 'string');
      assert.deepEqual(rest, []);
      assert.deepEqual(voided, {
        kind: 'void',
        key: order.key,
        orderId: order.orderId,
        amount: 0,
        currency: null,
      });
      assert.deepEqual(await effects(order), [true, false, false, false]);
    });

    it('of a declined charge returns voided, writes no entry and keeps the decline', async () => {
      const order = anOrder();
      await order.charge({ paymentMethod: 'pm_declined' });

      const compensation = await order.refund();
      const late = await order.charge({ paymentMethod: 'pm_declined' });

      assert.deepEqual(outcomeOf(compensation), [200, 'voided']);
      assert.deepEqual([late.status, slugOf(late)], [402, 'payment-declined']);
      assert.deepEqual(await payment.entries(order.orderId), []);
    });

    it('with another order’s id is rejected and does not use up its key', async () => {
      const order = anOrder();
      await order.charge();

      const wrong = await order.refund(undefined, { orderId: 'another' });
      const right = await order.refund();

      assert.deepEqual([wrong.status, slugOf(wrong)], [422, 'order-mismatch']);
      assert.deepEqual(outcomeOf(right), [200, 'refunded']);
    });

    it('is rejected under a key that compensated another charge', async () => {
      const [one, two] = [anOrder(), anOrder()];
      await Promise.all([one.charge(), two.charge()]);
      await one.refund('shared' + one.orderId);

      const response = await two.refund('shared' + one.orderId);

      assert.deepEqual([response.status, slugOf(response)], [409, 'idempotency-key-reused']);
      assert.deepEqual(await payment.kinds(two.orderId), ['charge']);
    });

    it('is rejected under a charge’s key, as is a charge under a refund’s key', async () => {
      const [one, two] = [anOrder(), anOrder()];
      await one.charge();
      await two.refund();

      const refundUnderChargeKey = await one.refund(one.key);
      const chargeUnderRefundKey = await payment.post(
        '/charges',
        `${two.orderId}:comp:pay`,
        two.body,
      );

      for (const response of [refundUnderChargeKey, chargeUnderRefundKey]) {
        assert.deepEqual([response.status, slugOf(response)], [409, 'idempotency-key-reused']);
      }
      assert.deepEqual(await payment.kinds(one.orderId), ['charge']);
      assert.deepEqual(await payment.kinds(two.orderId), ['void']);
    });
  });

  it('ends every race of charges and refunds either voided, or charged and refunded once', async () => {
    const orders = Array.from({ length: 200 }, anOrder);

    const races = await Promise.all(
      orders.map(async (order, index) => {
        const charges = [() => order.charge(), () => order.charge()];
        const compensations = [0, 1, 2].map((n) => () => order.refund(`${n}${order.orderId}`));
        // A tenth starts with a charge and a tenth with a refund, because on some machines one side wins every race.
        const lead = [charges[0], compensations[0]][index % 10];
        const led = lead === undefined ? [] : [await lead()];
        const others = shuffle([...charges, ...compensations], index + 1).filter(
          (call) => call !== lead,
        );
        return [...led, ...(await Promise.all(others.map((call) => call())))];
      }),
    );

    let refunded = 0;
    for (const [index, order] of orders.entries()) {
      const kinds = await payment.kinds(order.orderId);
      const outcomes = races[index]!.flatMap(({ body }) => body['outcome'] ?? []).sort();
      const late = await order.charge();
      assert.deepEqual([late.status, slugOf(late)], [409, 'charge-voided']);
      if (kinds.length === 1) {
        assert.deepEqual([kinds, outcomes], [['void'], ['voided', 'voided', 'voided']]);
        continue;
      }
      refunded += 1;
      assert.deepEqual(kinds, ['charge', 'refund']);
      assert.deepEqual(outcomes, ['already-refunded', 'already-refunded', 'refunded']);
    }
    // Both endings must occur, or the test has not covered the race.
    assert.ok(refunded > 0 && refunded < orders.length, `${refunded} of ${orders.length} refunded`);
    const { rows } = await payment.pool.query<{ refunds: number; net: number }>(
      `select count(r.*)::integer as refunds, sum(c.amount_minor - coalesce(r.amount_minor, 0))::integer as net
       from charges c left join refunds r using (charge_key) where c.order_id = any($1)`,
      [orders.map(({ orderId }) => orderId)],
    );
    assert.deepEqual(rows[0], { refunds: refunded, net: 0 });
  });

  it('returns a charge’s state by its key, and 404 for an unknown key', async () => {
    const [charged, refunded, declined, voided] = [anOrder(), anOrder(), anOrder(), anOrder()];
    await Promise.all([charged.charge(), refunded.charge()]);
    await declined.charge({ paymentMethod: 'pm_declined' });
    await Promise.all([refunded.refund(), voided.refund()]);

    const read = ({ key }: Order) => payment.send('GET', `/charges/${encodeURIComponent(key)}`);
    const states = await Promise.all([charged, refunded, declined, voided].map(read));
    const unknown = await read(anOrder());
    const unescaped = await payment.send('GET', `/charges/${charged.key}`);

    assert.deepEqual(
      states.map(({ body }) => body['state']),
      ['charged', 'refunded', 'declined', 'voided'],
    );
    assert.deepEqual([unknown.status, slugOf(unknown)], [404, 'not-found']);
    assert.deepEqual({ ...unescaped.body, version: 0 }, { ...states[0]!.body, version: 0 });
  });

  it('finds a key of 255 characters that all need escaping', async () => {
    const order = anOrder();
    const key = order.orderId.padEnd(255, '/%');
    await payment.post('/charges', key, order.body);

    const response = await payment.send('GET', `/charges/${encodeURIComponent(key)}`);

    assert.deepEqual([response.status, response.body['chargeKey']], [200, key]);
  });

  it('lists the entries of all orders, oldest first, if no order is named', async () => {
    const [one, two] = [anOrder(), anOrder()];
    await one.charge();
    await two.charge();
    await one.refund();

    const response = await payment.send('GET', '/ledger');

    const entries = (response.body as unknown as { orderId: string; kind: string }[]).slice(-3);
    assert.deepEqual(
      entries.map(({ orderId, kind }) => [orderId, kind]),
      [
        [one.orderId, 'charge'],
        [two.orderId, 'charge'],
        [one.orderId, 'refund'],
      ],
    );
  });

  describe('rejects, and records nothing for,', () => {
    const { body } = anOrder();
    for (const [what, change] of Object.entries({
      'an amount of 0': { amount: 0 },
      'a negative amount': { amount: -1 },
      'an amount above the limit': { amount: 2 ** 53 },
      'an amount in a string': { amount: '1000' },
      'a lowercase currency': { currency: 'jpy' },
      'an empty order id': { orderId: '' },
      'an order id of 65 characters': { orderId: 'x'.repeat(65) },
    })) {
      it(what, async () => {
        const key = randomUUID();

        const response = await payment.post('/charges', key, { ...body, ...change });

        assert.deepEqual([response.status, slugOf(response)], [400, 'validation-failed']);
        assert.equal((await payment.send('GET', `/charges/${key}`)).status, 404);
      });
    }

    for (const path of ['/charges', '/refunds']) {
      it(`a POST ${path} without a key, or with a bad one`, async () => {
        const { orderId, key, body: charge } = anOrder();
        const sent = path === '/charges' ? charge : { orderId, chargeKey: key };

        const missing = await payment.send('POST', path, sent);
        const invalid = await payment.post(path, 'a key', sent);

        assert.deepEqual([missing.status, slugOf(missing)], [400, 'idempotency-key-missing']);
        assert.deepEqual([invalid.status, slugOf(invalid)], [400, 'idempotency-key-invalid']);
        assert.deepEqual(await payment.calls(orderId), []);
        assert.deepEqual(await payment.entries(orderId), []);
      });
    }

    it('an unknown query parameter, and a U+0000 in one', async () => {
      const unknown = await payment.send('GET', '/ledger?order=x');
      const zero = await payment.send('GET', '/ledger?orderId=%00');

      assert.deepEqual([unknown.status, zero.status], [400, 400]);
    });
  });
});

/** A seeded shuffle, so that a failed run can be repeated. */
function shuffle<T>(list: readonly T[], seed: number): T[] {
  const shuffled = [...list];
  let state = seed;
  for (let i = shuffled.length - 1; i > 0; i -= 1) {
    state = (state * 48_271) % 2_147_483_647;
    const j = state % (i + 1);
    [shuffled[i], shuffled[j]] = [shuffled[j]!, shuffled[i]!];
  }
  return shuffled;
}
