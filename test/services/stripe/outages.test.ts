import assert from 'node:assert/strict';
import { install } from '@sinonjs/fake-timers';
import type { Clock } from '@sinonjs/fake-timers';
import {
  InvalidRequest,
  Limited,
  Unreadable,
} from '../../../src/services/payment/adapter/provider-errors.ts';
import {
  AccountFault,
  KeySpent,
  Rejected,
} from '../../../src/services/payment/adapter/provider.ts';
import type { Provider } from '../../../src/services/payment/adapter/provider.ts';
import { withOutageDetection } from '../../../src/services/payment/stripe/outages.ts';

const PAYING = ['confirm', 'capture'] as const;
const OTHERS = [
  'create',
  'retrieve',
  'cancel',
  'list',
  'refund',
  'refunds',
  'dispute',
  'events',
  'paymentOf',
  'totals',
  'search',
  'diagnose',
] as const;
type Method = (typeof PAYING | typeof OTHERS)[number];
const OF_ONE_PAYMENT: readonly Method[] = [
  ...PAYING,
  'create',
  'retrieve',
  'cancel',
  'refunds',
  'dispute',
];

describe('the detection of a Stripe outage', () => {
  let clock: Clock;
  let provider: Record<Method, (...args: never[]) => Promise<unknown>>;
  let nextError: Error | undefined;

  let payments = 0;

  /** @returns what the caller gets if Stripe's response is this error, or a success. */
  function call(method: Method, error?: Error, payment = (payments += 1)): Promise<unknown> {
    nextError = error;
    const subject = method === 'create' ? { chargeKey: `key_${payment}` } : `pi_${payment}`;
    return provider[method](subject as never).catch((thrown: unknown) => thrown);
  }

  async function fail(times: number, error = new Error('Down.'), method: Method = 'create') {
    for (let count = 0; count < times; count += 1) assert.equal(await call(method, error), error);
  }

  const isLimit = async (method: Method = 'create') =>
    (await call(method, new Limited('Too many requests.'))) instanceof Limited;

  beforeEach(() => {
    clock = install({ toFake: ['performance'] });
    const respond = (subject?: { chargeKey?: string }) =>
      nextError
        ? Promise.reject(nextError)
        : Promise.resolve({ id: subject?.chargeKey?.replace('key', 'pi') });
    const stripe = Object.fromEntries([...PAYING, ...OTHERS].map((method) => [method, respond]));
    provider = withOutageDetection(stripe as unknown as Required<Provider>);
  });
  afterEach(() => clock.uninstall());

  for (const method of [...PAYING, ...OTHERS]) {
    it(`takes a 429 of ${method} for a failure from the tenth failure on`, async () => {
      await fail(9);
      assert.equal(await isLimit(method), true);

      await fail(1);
      assert.equal(await isLimit(method), false);
    });

    it(`${method === 'refund' ? 'does not count' : 'counts'} the failures of ${method}`, async () => {
      await fail(3);
      await fail(7, undefined, method);

      assert.equal(await isLimit(), method === 'refund');
    });

    it(`${OF_ONE_PAYMENT.includes(method) ? 'counts' : 'does not count'} the payments of ${method}`, async () => {
      await fail(10, undefined, method);

      assert.equal(await isLimit(), !OF_ONE_PAYMENT.includes(method));
    });
  }

  for (const [error, counts] of [
    [new AccountFault('Paused.', { isReplay: true }), true],
    [new KeySpent('Stripe responded with 500.'), true],
    [new Limited('Too many requests.'), false],
    [new Rejected('card_declined'), false],
    [new InvalidRequest('invalid_request', 'No such token.'), false],
    [new Unreadable('payment_unknown', 'No such payment.'), false],
  ] as const) {
    it(`${counts ? 'counts' : 'does not count'} ${error.constructor.name}`, async () => {
      await fail(10, error);

      assert.equal(await isLimit(), !counts);
    });
  }

  describe('while one payment fails once a second', () => {
    const LOCKED = new Error('lock_timeout');

    async function pass(seconds: number): Promise<void> {
      for (let second = 0; second < seconds; second += 1) {
        await call('refunds', LOCKED, -1);
        await call('dispute', LOCKED, -1);
        clock.tick(1_000);
      }
    }

    it('takes a 429 for a failure only from the third payment on', async () => {
      await pass(30);
      assert.equal(await isLimit('refund'), true);
      await fail(1);
      assert.equal(await isLimit('refund'), true);
      await fail(1);
      assert.equal(await isLimit('refund'), false);
    });

    it('counts a payment once, before and after it has an id', async () => {
      await pass(30);

      await call('create', LOCKED, -2);
      await call('create', undefined, -2);
      await call('confirm', LOCKED, -2);

      assert.equal(await isLimit(), true);
    });

    it('forgets the other payments after a minute', async () => {
      await fail(2);
      await pass(59);
      assert.equal(await isLimit(), false);
      await pass(1);
      assert.equal(await isLimit(), true);
    });

    it('forgets the payments of a fault that has ended', async () => {
      await fail(10);
      await call('confirm');
      await pass(30);

      assert.equal(await isLimit(), true);
    });
  });

  // Each second, five calls pass the limit. In turn, they are of the orders that wait.
  for (const [fault, served, failing, error] of [
    ['a paused account rejects creates', [], 'create', new AccountFault('Paused.')],
    [
      'a paused account rejects only confirms',
      ['create', 'retrieve'],
      'confirm',
      new AccountFault('Paused.'),
    ],
    ['the polls of pending payments get 503', [], 'retrieve', new KeySpent('503')],
  ] as const) {
    it(`lets no 429 start a deadline over while ${fault}`, async () => {
      for (let count = 0; count < 300 * 5; count += 1) {
        const payment = -1 - (count % 15);
        for (const method of served) await call(method, undefined, payment);
        await call(failing, error, payment);
        clock.tick(200 * (1 + served.length));

        assert.equal(await isLimit(), count < 9);
      }
    });
  }

  it('makes the 429 a plain error, which advances no key and rejects nothing', async () => {
    await fail(10);

    const error = await call('confirm', new Limited('Too many requests.'));

    assert.equal((error as Error).constructor, Error);
  });

  it('passes a decline on in an outage', async () => {
    await fail(10);

    await fail(1, new Rejected('card_declined'), 'confirm');
  });

  for (const method of PAYING) {
    it(`starts counting again after a successful ${method}`, async () => {
      await fail(10);

      assert.ok(!((await call(method)) instanceof Error));
      await fail(9);

      assert.equal(await isLimit(), true);
    });
  }

  it('goes on after any other success', async () => {
    await fail(10);

    for (const method of OTHERS) assert.ok(!((await call(method)) instanceof Error));

    assert.equal(await isLimit(), false);
  });

  it('starts counting again ten seconds after the last failure, even if 429s go on', async () => {
    for (let count = 0; count < 10; count += 1) {
      await fail(1);
      clock.tick(9_999);
    }
    assert.equal(await isLimit(), false);

    clock.tick(1);
    assert.equal(await isLimit(), true);

    await fail(9);
    assert.equal(await isLimit(), true);
  });
});
