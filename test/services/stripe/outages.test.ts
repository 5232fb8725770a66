import assert from 'node:assert/strict';
import { install } from '@sinonjs/fake-timers';
import type { Clock } from '@sinonjs/fake-timers';
import {
  InvalidRequest,
  Limited,
  Unreadable,
} from '../../../src/services/payment/adapter/provider-errors.js';
import {
  AccountFault,
  KeySpent,
  Rejected,
} from '../../../src/services/payment/adapter/provider.js';
import type { Provider } from '../../../src/services/payment/adapter/provider.js';
import { withOutageDetection } from '../../../src/services/payment/stripe/outages.js';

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

describe('the detection of a Stripe outage', () => {
  let clock: Clock;
  let provider: Record<Method, (...args: never[]) => Promise<unknown>>;
  let nextError: Error | undefined;

  /** @returns what the caller gets if Stripe's response is this error, or a success. */
  function call(method: Method, error?: Error): Promise<unknown> {
    nextError = error;
    return provider[method]().catch((thrown: unknown) => thrown);
  }

  async function fail(times: number, error = new Error('Down.'), method: Method = 'create') {
    for (let count = 0; count < times; count += 1) assert.equal(await call(method, error), error);
  }

  const isLimit = async (method: Method = 'create') =>
    (await call(method, new Limited('Too many requests.'))) instanceof Limited;

  beforeEach(() => {
    clock = install({ toFake: ['performance'] });
    const respond = () => (nextError ? Promise.reject(nextError) : Promise.resolve('result'));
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
      await fail(10, undefined, method);

      assert.equal(await isLimit(), method === 'refund');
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

      assert.equal(await call(method), 'result');
      await fail(9);

      assert.equal(await isLimit(), true);
    });
  }

  it('goes on after any other success', async () => {
    await fail(10);

    for (const method of OTHERS) assert.equal(await call(method), 'result');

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
