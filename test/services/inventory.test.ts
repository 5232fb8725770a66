import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { buildInventoryApp } from '../../src/services/inventory/app.ts';
import { seedStock } from '../../src/services/inventory/stock.ts';
import { slugOf, startService } from './service-harness.ts';
import type { ServiceResponse, ServiceUnderTest } from './service-harness.ts';

describe('inventory service', () => {
  let inventory: ServiceUnderTest;

  before(async () => {
    inventory = await startService('inventory', buildInventoryApp);
  });
  after(() => inventory.stop());

  /** Creates a new SKU with this many units. */
  const aSku = async (onHand: number): Promise<string> => {
    const sku = `SKU-${randomUUID()}`;
    const response = await inventory.send('PUT', `/stock/${sku}`, { onHand });
    assert.equal(response.status, 200);
    return sku;
  };
  const stock = async (sku: string) => (await inventory.send('GET', `/stock/${sku}`)).body;
  const anOrder = (items: readonly { sku: string; quantity: number }[]) => {
    const orderId = `ORD-${randomUUID()}`;
    const key = `${orderId}:inv`;
    return {
      orderId,
      key,
      reserve: (changes: object = {}) =>
        inventory.post('/reservations', key, { orderId, items, ...changes }),
      giveBack: (units: readonly object[], name = 'a', changes: object = {}) =>
        inventory.post(`/reservations/${encodeURIComponent(key)}/returns`, `${orderId}:${name}`, {
          orderId,
          items: units,
          ...changes,
        }),
      release: (compensationKey = `${orderId}:comp:inv`, changes: object = {}) =>
        inventory.post('/releases', compensationKey, { orderId, reservationKey: key, ...changes }),
    };
  };
  const effects = async (orderId: string) =>
    (await inventory.calls(orderId)).map(({ effect }) => effect);
  const outcomeOf = ({ status, body }: ServiceResponse) => [status, body['outcome']];

  describe('a return', () => {
    /** Reserves 3 of one SKU and 1 of another, each with 5 on hand. */
    async function reserved() {
      const [pen, book] = [await aSku(5), await aSku(5)];
      const pens = (quantity: number) => [{ sku: pen, quantity }];
      const books = [{ sku: book, quantity: 1 }];
      const order = anOrder([...pens(3), ...books]);
      await order.reserve();
      const available = async () => [
        (await stock(pen))['available'],
        (await stock(book))['available'],
      ];
      return { ...order, pens, books, available };
    }
    const TOO_MANY = 'return-exceeds-reservation';

    it('gives its units back once, and leaves the rest to the release', async () => {
      const { orderId, key, pens, books, giveBack, release, available } = await reserved();

      const responses = await Promise.all(Array.from({ length: 20 }, () => giveBack(pens(1))));
      assert.deepEqual(await available(), [3, 4]);
      await release();

      const body = { returnKey: `${orderId}:a`, reservationKey: key, orderId, items: pens(1) };
      for (const one of [...responses, await giveBack(pens(1))])
        assert.deepEqual([one.status, one.body], [201, body]);
      assert.deepEqual(await available(), [5, 5]);
      assert.deepEqual(
        (await inventory.entries(orderId)).slice(1).map((one) => [one.kind, one.key, one.items]),
        [
          ['release', `${orderId}:a`, pens(1)],
          ['release', `${orderId}:comp:inv`, [...pens(2), ...books]],
        ],
      );
      assert.equal(slugOf(await giveBack(pens(1), 'b')), TOO_MANY);
    });

    it('changes nothing if one unit is too many, or the call is not the order’s', async () => {
      const { pens, books, giveBack, available } = await reserved();
      await giveBack(pens(2));

      assert.equal(slugOf(await giveBack([...books, ...pens(2)], 'b')), TOO_MANY);
      assert.equal(slugOf(await giveBack(pens(1))), 'idempotency-key-reused');
      assert.equal(slugOf(await giveBack(books, 'b', { orderId: 'other' })), 'order-mismatch');
      assert.equal(slugOf(await giveBack([...pens(1), ...pens(1)], 'b')), 'validation-failed');
      assert.deepEqual(await available(), [4, 4]);
    });

    it('takes nothing from a reservation that is unknown, rejected or blocked', async () => {
      const { pens, available } = await reserved();
      const [unknown, rejected, blocked] = [anOrder(pens(1)), anOrder(pens(9)), anOrder(pens(1))];
      await Promise.all([rejected.reserve(), blocked.release()]);

      for (const order of [unknown, rejected, blocked])
        assert.equal(slugOf(await order.giveBack(pens(1))), TOO_MANY);
      assert.deepEqual(await available(), [2, 4]);
    });

    it('never gives back more than was reserved, in a race with others and the release', async () => {
      for (let round = 0; round < 10; round += 1) {
        const { pens, giveBack, release, available } = await reserved();
        // Another order holds units too, or the stock's own check would hide a second release.
        await anOrder(pens(2)).reserve();

        const calls = ['a', 'b', 'c', 'd', 'e'].map((name) => () => giveBack(pens(1), name));
        calls.splice(round % calls.length, 0, () => release());
        const responses = await Promise.all(calls.map((call) => call()));

        assert.ok(responses.every(({ status }) => status < 500));
        assert.deepEqual(await available(), [3, 5]);
      }
    });
  });

  describe('a reservation', () => {
    it('returns 201, raises the reserved count and writes one ledger entry', async () => {
      const sku = await aSku(5);
      const items = [{ sku, quantity: 2 }];
      const order = anOrder(items);

      const response = await order.reserve();

      const { createdAt, ...reservation } = response.body;
      assert.equal(response.status, 201);
      assert.deepEqual(reservation, { reservationKey: order.key, orderId: order.orderId, items });
      assert.deepEqual(await stock(sku), { sku, onHand: 5, reserved: 2, available: 3 });
      assert.deepEqual(await inventory.entries(order.orderId), [
        { kind: 'reserve', key: order.key, orderId: order.orderId, items, createdAt },
      ]);
    });

    it('is made once by 30 concurrent calls, which all get the same response', async () => {
      const sku = await aSku(100);
      const order = anOrder([{ sku, quantity: 3 }]);

      const responses = await Promise.all(Array.from({ length: 30 }, () => order.reserve()));

      for (const response of responses) {
        assert.deepEqual([response.status, response.body], [201, responses[0]!.body]);
      }
      assert.equal((await stock(sku))['reserved'], 3);
      assert.equal((await effects(order.orderId)).filter(Boolean).length, 1);
    });

    it('takes all items or none', async () => {
      const [plenty, few] = [await aSku(10), await aSku(1)];
      const order = anOrder([
        { sku: plenty, quantity: 1 },
        { sku: few, quantity: 2 },
      ]);

      const response = await order.reserve();

      assert.deepEqual([response.status, slugOf(response)], [422, 'out-of-stock']);
      assert.deepEqual(response.body['skus'], [few]);
      assert.equal((await stock(plenty))['reserved'], 0);
      assert.deepEqual(await inventory.entries(order.orderId), []);
      assert.deepEqual(await effects(order.orderId), [false]);
    });

    it('that was rejected stays rejected after a restock', async () => {
      const sku = await aSku(0);
      const order = anOrder([{ sku, quantity: 1 }]);
      await order.reserve();
      await inventory.send('PUT', `/stock/${sku}`, { onHand: 10 });

      const again = await order.reserve();
      const other = await order.reserve({ items: [{ sku, quantity: 2 }] });

      assert.deepEqual([again.status, slugOf(again)], [422, 'out-of-stock']);
      assert.deepEqual(again.body['skus'], [sku]);
      assert.deepEqual([other.status, slugOf(other)], [409, 'idempotency-key-reused']);
      assert.equal((await stock(sku))['reserved'], 0);
    });

    it('of an unknown SKU is out of stock', async () => {
      const response = await anOrder([{ sku: 'no-such-thing', quantity: 1 }]).reserve();

      assert.deepEqual([response.status, slugOf(response)], [422, 'out-of-stock']);
    });

    it('is rejected if its key is reused with other items or another order', async () => {
      const sku = await aSku(10);
      const order = anOrder([{ sku, quantity: 1 }]);
      await order.reserve();

      const responses = [
        await order.reserve({ items: [{ sku, quantity: 2 }] }),
        await order.reserve({ orderId: 'another' }),
      ];

      for (const response of responses) {
        assert.deepEqual([response.status, slugOf(response)], [409, 'idempotency-key-reused']);
      }
      assert.equal((await stock(sku))['reserved'], 1);
    });

    it('succeeds for exactly 10 of 50 concurrent orders if 10 units are in stock', async () => {
      const sku = await aSku(10);
      const orders = Array.from({ length: 50 }, () => anOrder([{ sku, quantity: 1 }]));

      const responses = await Promise.all(orders.map((order) => order.reserve()));

      assert.equal(responses.filter(({ status }) => status === 201).length, 10);
      assert.equal(responses.filter((response) => slugOf(response) === 'out-of-stock').length, 40);
      assert.deepEqual(await stock(sku), { sku, onHand: 10, reserved: 10, available: 0 });
    });

    it('does not deadlock with others that name the same SKUs in another order', async () => {
      const skus = await Promise.all([aSku(1000), aSku(1000), aSku(1000), aSku(1000)]);
      const rotated = (n: number) =>
        skus.map((_, i) => ({ sku: skus[(i + n) % skus.length]!, quantity: 1 }));
      const orders = Array.from({ length: 60 }, (_, i) =>
        anOrder(i % 2 === 0 ? rotated(i) : rotated(i).reverse()),
      );

      const reserved = await Promise.all(orders.map((order) => order.reserve()));
      const released = await Promise.all(orders.map((order) => order.release()));

      assert.ok(reserved.every(({ status }) => status === 201));
      assert.ok(released.every(({ body }) => body['outcome'] === 'released'));
      for (const sku of skus) assert.equal((await stock(sku))['available'], 1000);
    });
  });

  describe('a release', () => {
    it('returns the stock once, even under different compensation keys', async () => {
      const sku = await aSku(5);
      const order = anOrder([{ sku, quantity: 2 }]);
      await order.reserve();

      const responses = [
        await order.release(`1${order.orderId}`),
        await order.release(`1${order.orderId}`),
        await order.release(`2${order.orderId}`),
      ];
      const late = await order.reserve();

      assert.deepEqual(responses.map(outcomeOf), [
        [200, 'released'],
        [200, 'already-released'],
        [200, 'already-released'],
      ]);
      assert.deepEqual([late.status, slugOf(late)], [409, 'reservation-voided']);
      assert.deepEqual(await stock(sku), { sku, onHand: 5, reserved: 0, available: 5 });
      const entries = await inventory.entries(order.orderId);
      assert.deepEqual(
        entries.map(({ kind, key }) => [kind, key]),
        [
          ['reserve', order.key],
          ['release', `1${order.orderId}`],
        ],
      );
    });

    it('that comes before its reservation voids the key and moves no stock', async () => {
      const sku = await aSku(5);
      const order = anOrder([{ sku, quantity: 2 }]);

      const compensations = [await order.release(`1${order.orderId}`), await order.release()];
      const late = await order.reserve();

      assert.deepEqual(compensations.map(outcomeOf), Array(2).fill([200, 'voided']));
      assert.deepEqual([late.status, slugOf(late)], [409, 'reservation-voided']);
      assert.deepEqual(await stock(sku), { sku, onHand: 5, reserved: 0, available: 5 });
      const [entry, ...rest] = await inventory.entries(order.orderId);
      const { createdAt, ...voided } = entry as unknown as Record<string, unknown>;
      assert.equal(typeof createdAt, 'string');
      assert.deepEqual(rest, []);
      assert.deepEqual(voided, {
        kind: 'void',
        key: order.key,
        orderId: order.orderId,
        items: [],
      });
    });

    it('of a rejected reservation returns voided, writes no entry and keeps the rejection', async () => {
      const order = anOrder([{ sku: await aSku(0), quantity: 1 }]);
      await order.reserve();

      const compensation = await order.release();
      const late = await order.reserve();

      assert.deepEqual(outcomeOf(compensation), [200, 'voided']);
      assert.deepEqual([late.status, slugOf(late)], [422, 'out-of-stock']);
      assert.deepEqual(await inventory.entries(order.orderId), []);
    });

    it('is rejected with another order’s id, or under a used key', async () => {
      const sku = await aSku(5);
      const [one, two] = [anOrder([{ sku, quantity: 1 }]), anOrder([{ sku, quantity: 1 }])];
      await Promise.all([one.reserve(), two.reserve()]);

      const wrongOrder = await one.release(undefined, { orderId: two.orderId });
      const right = await one.release();
      const usedKey = await two.release(`${one.orderId}:comp:inv`);
      const forwardKey = await two.release(two.key);

      assert.deepEqual([wrongOrder.status, slugOf(wrongOrder)], [422, 'order-mismatch']);
      assert.deepEqual(outcomeOf(right), [200, 'released']);
      for (const response of [usedKey, forwardKey]) {
        assert.deepEqual([response.status, slugOf(response)], [409, 'idempotency-key-reused']);
      }
      assert.equal((await stock(sku))['reserved'], 1);
    });
  });

  it('keeps the stock equal to the ledger through a race of reservations and releases', async () => {
    const skus = [await aSku(30), await aSku(40)];
    const orders = Array.from({ length: 120 }, (_, i) =>
      anOrder(
        (i % 2 === 0 ? skus : [...skus].reverse()).map((sku) => ({ sku, quantity: 1 + (i % 2) })),
      ),
    );

    await Promise.all(
      orders.map(async (order, i) => {
        const compensations = [() => order.release(`1${order.orderId}`), () => order.release()];
        const calls = [...(i % 3 === 0 ? [] : compensations), order.reserve, order.reserve];
        const responses = await Promise.all(calls.map((call) => call()));
        for (const response of responses)
          assert.ok(response.status < 500, JSON.stringify(response.body));
      }),
    );

    const { rows } = await inventory.pool.query<{ sku: string; held: number; reserved: number }>(
      `select s.sku, s.reserved, coalesce(sum((item ->> 'quantity')::integer), 0)::integer as held
       from stock s
       left join (reservations f cross join jsonb_array_elements(f.items) as item)
         on item ->> 'sku' = s.sku and f.kind = 'reservation'
         and not exists (select from releases r where r.reservation_key = f.reservation_key)
       where s.sku = any($1) group by s.sku`,
      [skus],
    );
    assert.equal(rows.length, 2);
    for (const { sku, held, reserved } of rows) {
      assert.equal(reserved, held, sku);
      assert.ok(reserved > 0, 'an order that is not compensated must have its units');
    }
  });

  describe('stock', () => {
    it('can be set below the reserved count, and then none is available until a release', async () => {
      const sku = await aSku(5);
      const order = anOrder([{ sku, quantity: 3 }]);
      await order.reserve();

      const set = await inventory.send('PUT', `/stock/${sku}`, { onHand: 2 });
      const more = await anOrder([{ sku, quantity: 1 }]).reserve();
      await order.release();

      assert.deepEqual(set.body, { sku, onHand: 2, reserved: 3, available: 0 });
      assert.deepEqual([more.status, slugOf(more)], [422, 'out-of-stock']);
      const { body } = await inventory.send('GET', `/stock/${sku}`);
      assert.deepEqual(body, { sku, onHand: 2, reserved: 0, available: 2 });
    });

    it('of an unknown SKU is 404', async () => {
      const response = await inventory.send('GET', '/stock/no-such-thing');

      assert.deepEqual([response.status, slugOf(response)], [404, 'not-found']);
    });

    it('is seeded once: a later start leaves it alone', async () => {
      const [one, two] = [`SKU-${randomUUID()}`, `SKU-${randomUUID()}`];
      await seedStock(inventory.pool, { [one]: 7 });
      await anOrder([{ sku: one, quantity: 1 }]).reserve();

      await seedStock(inventory.pool, { [one]: 100, [two]: 0 });

      assert.deepEqual(await stock(one), { sku: one, onHand: 7, reserved: 1, available: 6 });
      assert.deepEqual(await stock(two), { sku: two, onHand: 0, reserved: 0, available: 0 });
    });

    for (const body of [
      { onHand: -1 },
      { onHand: '5' },
      { onHand: 1, reserved: 0 },
      {},
      { onHand: null },
      { available: null },
    ]) {
      it(`rejects ${JSON.stringify(body)}`, async () => {
        const response = await inventory.send('PUT', `/stock/SKU-${randomUUID()}`, body);

        assert.deepEqual([response.status, slugOf(response)], [400, 'validation-failed']);
      });
    }

    for (const row of [
      {},
      { available: null },
      { available: 9, exported: null },
      { available: 9, exported: { reserved: 0, isRecent: true } },
      { available: 9, exported: { reserved: 0, onHand: null, isRecent: true } },
    ]) {
      it(`keeps its count if an import has the row ${JSON.stringify(row)}`, async () => {
        const sku = await aSku(5);

        const response = await inventory.send('POST', '/stock', { items: [{ sku, ...row }] });

        assert.deepEqual([response.status, (await stock(sku))['onHand']], [400, 5]);
      });
    }
  });

  for (const [what, items] of Object.entries({
    'no items': [],
    'a SKU twice': [
      { sku: 'DEFAULT', quantity: 1 },
      { sku: 'DEFAULT', quantity: 2 },
    ],
    'a quantity of 0': [{ sku: 'DEFAULT', quantity: 0 }],
    'a quantity in a string': [{ sku: 'DEFAULT', quantity: '1' }],
    'an unknown field': [{ sku: 'DEFAULT', quantity: 1, price: 1 }],
    '1,001 items': Array.from({ length: 1_001 }, (_, i) => ({ sku: `S${i}`, quantity: 1 })),
  })) {
    it(`rejects ${what}, and records no call`, async () => {
      const order = anOrder(items as { sku: string; quantity: number }[]);

      const response = await order.reserve();

      assert.deepEqual([response.status, slugOf(response)], [400, 'validation-failed']);
      assert.deepEqual(await inventory.calls(order.orderId), []);
    });
  }

  it('stocks and reserves the longest SKU', async () => {
    const sku = '😀'.repeat(255);
    const path = `/stock/${encodeURIComponent(sku)}`;
    await inventory.send('PUT', path, { onHand: 1_000_000 });

    const response = await anOrder([{ sku, quantity: 1_000_000 }]).reserve();

    assert.equal(response.status, 201);
    assert.equal((await inventory.send('GET', path)).body['available'], 0);
  });
});
