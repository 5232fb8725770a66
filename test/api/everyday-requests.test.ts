import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { DEFAULT_MAX_AMOUNT, ORDER_LIMITS } from '../../src/domain/limits.ts';
import { fingerprint } from '../../src/saga/client/start/fingerprint.ts';
import { createOrderReader } from '../../src/orders/store/orders.ts';
import { LIMITS } from '../support/orders.ts';
import { openPool } from '../support/postgres.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack, Post } from './stack.ts';

const ITEMS = [{ sku: 'BOOK', quantity: 10 }];
const CLEAN = { userId: 'u1', amount: 1_999, currency: 'USD', items: ITEMS };
const TEXT = JSON.stringify(CLEAN);

const idOf = ({ json }: ApiResponse): string => String(json['orderId']);
const typed = (type: string): Post => ({ headers: { 'content-type': type } });

describe('requests as real clients send them', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi();
    await api.startWorker();
  });
  after(() => api.stop());

  describe('a variant is the same request as its clean form:', () => {
    const key = randomUUID();
    let first: ApiResponse;

    before(async () => {
      first = await api.post({ key, body: { ...CLEAN, currency: 'usd', paymentMethod: null } });
    });

    it('it is stored in the clean form, under its fingerprint', async () => {
      const { rows } = await api.database.pool.query(
        'select request_hash from claims where resource_id = $1',
        [idOf(first)],
      );

      const hash = fingerprint({ method: 'POST', route: '/orders', query: {}, body: CLEAN });
      assert.deepEqual([first.status, rows], [201, [{ request_hash: hash }]]);
      assert.equal((await api.get(`/orders/${idOf(first)}`)).json['currency'], 'USD');
    });

    for (const [what, variant] of Object.entries<Post>({
      'the clean form itself': {},
      'a padded currency in mixed case': { body: { ...CLEAN, currency: 'Usd ' } },
      'PHP’s empty map as metadata': { body: { ...CLEAN, metadata: [] } },
      'empty optional text': {
        body: { ...CLEAN, reference: '', paymentCustomer: '', returnUrl: '', metadata: '' },
      },
      'a byte order mark': { body: `\ufeff${TEXT}` },
      'a quantity with a decimal point': { body: TEXT.replace(':10}', ':10.0}') },
      'a quantity with an exponent': { body: TEXT.replace(':10}', ':1E+1}') },
      'ASCII that is labelled Latin-1': typed('application/json; charset=ISO-8859-1'),
      'a +json media type': typed('application/json-patch+json'),
      'text/json': typed('text/json'),
      'the identity coding': { headers: { 'content-encoding': 'identity' } },
    })) {
      it(what, async () => {
        const again = await api.post({ key, body: CLEAN, ...variant });

        assert.deepEqual([again.status, again.body], [201, first.body]);
      });
    }

    for (const url of ['/orders/', '//orders', '/orders/?']) {
      it(`the URL ${url}`, async () => {
        const { body } = await api.app.inject({
          method: 'POST',
          url: `http://localhost${url}`,
          headers: { authorization: 'Bearer token-a', 'idempotency-key': key },
          payload: CLEAN,
        });

        assert.equal(body, first.body);
      });
    }

    it('null for every optional field', async () => {
      const other = { key: randomUUID() };
      const absent = { currency: null, items: null, paymentMethod: null };

      const placed = await api.post({ ...other, body: { ...A_BODY, ...absent } });

      assert.deepEqual([placed.status, placed.body], [201, (await api.post(other)).body]);
    });

    it('numbers, booleans and nulls in metadata', async () => {
      const other = { key: randomUUID() };
      const sent = '{"cart":1042,"id":9007199254740993,"amount":19.90,"gift":false,"coupon":null}';
      const metadata = { cart: '1042', id: '9007199254740993', amount: '19.90', gift: 'false' };

      const placed = await api.post({ ...other, body: TEXT.replace('{', `{"metadata":${sent},`) });

      assert.deepEqual((await api.get(`/orders/${idOf(placed)}`)).json['metadata'], metadata);
      assert.equal((await api.post({ ...other, body: { ...CLEAN, metadata } })).body, placed.body);
    });

    it('a refund with an empty reason and name', async () => {
      const refund = { url: `/orders/${idOf(first)}/refunds`, key: randomUUID() };

      const made = await api.post({ ...refund, body: { amount: 1, reason: '', who: '' } });

      assert.equal((await api.get(made.headers['location']!)).json['reason'], null);
      assert.equal((await api.post({ ...refund, body: { amount: 1 } })).body, made.body);
    });

    it('an order id and a status in another case, and empty list parameters', async () => {
      for (const id of [idOf(first).toLowerCase(), idOf(first).toUpperCase()]) {
        assert.equal(idOf(await api.get(`/orders/${id}`)), idOf(first));
      }
      for (const query of ['status=CONFIRMED', 'status=&cursor=&limit=']) {
        assert.match((await api.get(`/orders?${query}`)).body, new RegExp(idOf(first)));
      }
    });
  });

  describe('an error names the field and the cause, and stores nothing:', () => {
    const withFields = (fields: string): string => `{"userId":"u1",${fields}}`;
    const withItem = (item: string): string => withFields(`"amount":1,"items":[${item}]`);

    for (const [body, detail] of [
      [withFields('"amount":1999.0'), /^body\/amount .*could then mean major units/],
      [withFields('"amount":19.99'), /^body\/amount .*1999 for 19\.99/],
      [withFields('"amount":1.5E7'), /^body\/amount must have no decimal point or exponent/],
      [withFields('"amount":"1999"'), /^body\/amount must be integer, not a string/],
      [withFields('"amount":null'), /^body\/amount must be integer, not null/],
      [withFields('"amount":1000000000000'), /^body\/amount must be <= 999999999999/],
      [withFields('"amount":1,"amount":2'), /^body\/amount is given twice/],
      [withFields('"amount":1,"currency":""'), /^body\/currency must not be empty/],
      [withFields('"amount":1,"currency":"$"'), /^body\/currency is not valid.*ISO 4217/],
      [withFields('"amount":1,"note":null,"price":1.5'), /unknown fields note, price\. It may/],
      [withFields('"amount":1,"\u0430mount":1'), /unknown field "\\u0430mount"/],
      ['{"user_id":"u1","amount":1}', /'userId', and has the unknown field user_id/],
      ['{"userId":42,"amount":1}', /^body\/userId must be string, not a number/],
      ['{"userId":"a\\u0000","amount":1}', /^body\/userId contains U\+0000/],
      ['{"userId":"4242 4242 4242 4242 12/30","amount":1}', /^In body\/userId\. /],
      [withFields('"amount":1,"metadata":{"n":4242424242424242}'), /^In body\/metadata\/n\. /],
      [withItem('{"sku":"a","quantity":1.5}'), /^body\/items\/0\/quantity .*not a fraction/],
      [withItem('{"sku":"a","quantity":1,"name":"A"}'), /^body\/items\/0 .*unknown field name/],
      [withItem('{"sku":"a","quantity":1},{"sku":"a","quantity":2}'), /^body\/items\/1\/sku/],
      ['{\n  "userId": "u1"\n  "amount": 1\n}', /comma expected at line 3, column 3/],
      [withFields('"amount":1,'), /at line 1, column 27 \(position 26\)/],
    ] as const) {
      it(body.replaceAll('\n', ''), async () => {
        const rows = await api.rows();

        const { status, json } = await api.post({ body });

        assert.equal(status, 400);
        assert.match(String(json['detail']), detail);
        assert.deepEqual(await api.rows(), rows);
      });
    }

    for (const [query, detail] of [
      ['userId=', /^querystring\/userId must not be empty/],
      ['user=u1', /unknown field user\. It may have q, status, userId/],
      ['limit=1&limit=2', /^querystring\/limit must be given only once/],
      ['limit=500', /^querystring\/limit is not valid.*1–100/],
    ] as const) {
      it(`?${query}`, async () => {
        assert.match(String((await api.get(`/orders?${query}`)).json['detail']), detail);
      });
    }

    it('non-ASCII text that is labelled Latin-1', async () => {
      const body = { ...A_BODY, userId: 'é' };

      const { status, json } = await api.post({
        body,
        ...typed('application/json;charset=latin1'),
      });

      assert.equal(status, 415);
      assert.match(String(json['detail']), /charset/);
    });
  });

  it('accepts a return URL that is not encoded', async () => {
    for (const returnUrl of ['https://bücher.example/vielen dank', ' shop://完了?a=b c\n']) {
      assert.equal((await api.post({ body: { ...A_BODY, returnUrl } })).status, 201, returnUrl);
    }
  });

  it('does not mistake a shop’s numeric IDs for card numbers', async () => {
    const body = { ...A_BODY, userId: 'gid://shopify/Customer/6201722765383' };

    assert.equal((await api.post({ key: 'order-5512345678907', body })).status, 201);
  });

  it('keeps an order at every limit exact', async () => {
    const { userIdLength, paymentMethodLength, skuLength, items, quantity } = ORDER_LIMITS;
    const order = {
      userId: '😀'.repeat(userIdLength),
      amount: DEFAULT_MAX_AMOUNT,
      currency: 'IDR',
      items: Array.from({ length: items }, (_, index) => ({
        sku: String(index).padEnd(skuLength, 's'),
        quantity,
      })),
    };

    const placed = await api.post({
      body: { ...order, paymentMethod: 'p'.repeat(paymentMethodLength) },
    });

    assert.equal(placed.status, 201);
    const { json } = await api.get(`/orders/${idOf(placed)}`);
    assert.deepEqual(json, { ...json, ...order });
  });

  it('writes the 32-bit amount column too if the amount fits, and reads it if it is the only one', async () => {
    const ids = [];
    for (const amount of [2 ** 31 - 1, 2 ** 31]) {
      ids.push(idOf(await api.post({ body: { ...A_BODY, amount } })));
    }

    const { rows } = await api.database.pool.query({
      text: 'select amount_minor, amount_minor_64 from orders where order_id = any($1) order by 2',
      values: [ids],
      rowMode: 'array',
    });
    await api.database.pool.query('update orders set amount_minor_64 = null where order_id = $1', [
      ids[0],
    ]);

    assert.deepEqual(rows, [
      [2 ** 31 - 1, '2147483647'],
      [null, '2147483648'],
    ]);
    assert.equal((await api.get(`/orders/${ids[0]}`)).json['amount'], 2 ** 31 - 1);
  });
});

describe('the limits of a deployment', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi({ config: { waitSeconds: 0 } });
  });
  after(() => api.stop());

  it('leave the sum of open amounts exact', async () => {
    for (const amount of [1, 2 ** 31, DEFAULT_MAX_AMOUNT]) {
      await api.post({ body: { ...A_BODY, amount, currency: 'IDR' } });
    }

    const counts = await createOrderReader(api.database.pool, LIMITS).countByStatus();

    const rupiah = counts.find(({ currency }) => currency === 'IDR');
    assert.equal(rupiah?.amountMinor, 1 + 2 ** 31 + DEFAULT_MAX_AMOUNT);
  });

  it('have MAX_AMOUNT for a new order, but not for the repeat of an accepted one', async () => {
    const order = { key: 'accepted', body: { ...A_BODY, amount: 1_001 } };
    const accepted = await api.post(order);
    const lowered = await startApi({
      config: { maxAmount: 1_000 },
      pool: () => Promise.resolve(openPool(api.database.url)),
    });
    try {
      const fresh = await lowered.post({ body: order.body });
      const repeated = await lowered.post({ ...order, headers: { prefer: 'respond-async' } });

      assert.equal(fresh.json['detail'], 'body/amount must be <= 1000 (MAX_AMOUNT).');
      assert.deepEqual([repeated.status, idOf(repeated)], [202, idOf(accepted)]);
      assert.match(
        (await lowered.get('/openapi.json')).body,
        /"maximum":1000,"description":"Minor/,
      );
    } finally {
      await lowered.stop();
    }
  });
});
