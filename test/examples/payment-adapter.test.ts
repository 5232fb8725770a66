import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { FastifyInstance } from 'fastify';
import { buildAdapter } from '../../examples/payment-adapter/adapter.js';
import { createPayments } from '../../examples/payment-adapter/payments.js';
import type { Payments } from '../../examples/payment-adapter/payments.js';
import { built } from '../support/build.js';
import { createDatabase } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { proxyTo } from '../support/proxy-to.js';
import { createFakeProvider, FICKLE } from './fake-provider.js';
import type { FakeProvider } from './fake-provider.js';
import { createTroubled, inOneTransaction, OVERTAKEN, TROUBLES, withoutLock } from './troubled.js';
import type { Connect, Make, Trouble } from './troubled.js';

const CONFORMANCE = fileURLToPath(new URL('../../dist/conformance/main.js', import.meta.url));
const TOKEN = 'secret';

/** 5 ms a call: slow enough for a caller to hang up, and for a second one to find the first at work. */
const LATENCY_MS = 5;

/** An order, and two processes of one adapter: the first meets a trouble, the second is asked afterwards. */
interface Case {
  readonly orderId: string;
  readonly ill: ReturnType<typeof createTroubled>;
  readonly well: Payments;
  readonly provider: FakeProvider;
}

/** What a worker may go through; the provider's books are the judge. */
const STORIES = {
  'a charge is repeated': async ({ orderId, ill, well, provider }: Case) => {
    await ill.live((payments) => charge(payments, orderId));
    assert.equal(await charge(well, orderId), 'paid');
    await ill.arrive();
    assert.deepEqual(kindsIn(provider, orderId), ['capture']);
  },
  'a charge is undone': async ({ orderId, ill, well, provider }: Case) => {
    await ill.live((payments) => charge(payments, orderId));
    const isTaken = kindsIn(provider, orderId).length > 0;
    assert.equal(await undo(well, orderId), isTaken ? 'refunded' : 'voided');
    await ill.arrive();
    assert.equal(await charge(well, orderId), 'charge-voided');
    assert.deepEqual(kindsIn(provider, orderId), isTaken ? ['capture', 'refund'] : []);
  },
  'an undo is repeated': async ({ orderId, ill, well, provider }: Case) => {
    await charge(well, orderId);
    await ill.live((payments) => undo(payments, orderId));
    assert.match(await undo(well, orderId), /^(already-)?refunded$/);
    await ill.arrive();
    assert.deepEqual(kindsIn(provider, orderId), ['capture', 'refund']);
  },
  'a charge is declined': async ({ orderId, ill, well, provider }: Case) => {
    await ill.live((payments) => charge(payments, orderId, FICKLE));
    assert.equal(await charge(well, orderId, FICKLE), 'payment-declined');
    await ill.arrive();
    assert.deepEqual(kindsIn(provider, orderId), []);
  },
};

describe('the payment adapter among the examples', () => {
  const provider = createFakeProvider({ latencyMs: LATENCY_MS });
  let database: TestDatabase;
  let app: FastifyInstance;
  let url: string;
  const connect: Connect = () => database.pool.connect();

  before(async () => {
    database = await createDatabase('payment');
    app = await buildAdapter({ databaseUrl: database.url, token: TOKEN, provider, logger: false });
    url = await app.listen({ port: 0 });
  });
  after(async () => {
    await app.close();
    await database.drop();
  });

  it('keeps every clause of the contract', async () => {
    await built();
    const args = [CONFORMANCE, 'payment', '--url', url];
    const env = { ...process.env, PAYMENT_TOKEN: TOKEN };

    const { stdout } = await promisify(execFile)(process.execPath, args, { env }).catch(
      (error: unknown) => error as { stdout: string },
    );

    assert.match(stdout, /^\d+ kept, 0 broken$/m, stdout);
    const orderIds = [...new Set(provider.books.map(({ orderId }) => orderId))];
    assert.ok(orderIds.length > 40);
    assert.deepEqual(
      orderIds.filter((orderId) => kindsIn(provider, orderId).join() !== 'capture,refund'),
      [],
    );
  });

  it('charges and refunds once where the caller hangs up and asks again', async () => {
    for (const hangUpAfterMs of [1, 2, 4, 8, 16, 32]) {
      const orderId = newOrder();
      for (const [ask, kinds] of [
        [chargeOverHttp, ['capture']],
        [undoOverHttp, ['capture', 'refund']],
      ] as const) {
        await ask(orderId, AbortSignal.timeout(hangUpAfterMs)).catch(() => undefined);

        assert.ok((await ask(orderId)).ok);
        assert.deepEqual(kindsIn(provider, orderId), kinds);
      }
    }
  });

  it('lets nobody in without the token', async () => {
    assert.equal((await fetch(`${url}/ledger`)).status, 401);
    assert.equal((await fetch(`${url}/readyz`)).status, 200);
  });

  it('asks for patience until the provider has decided, and refunds anew where that failed', async () => {
    const orderId = newOrder();
    provider.decideLater();

    const first = await chargeOverHttp(orderId);
    assert.deepEqual([first.status, first.headers.get('retry-after')], [503, null]);
    provider.decide(true);
    assert.equal((await chargeOverHttp(orderId)).status, 201);
    for (const isGranted of [false, true]) {
      assert.equal((await undoOverHttp(orderId)).status, 503);
      provider.decide(isGranted);
    }

    assert.deepEqual(await (await undoOverHttp(orderId)).json(), { outcome: 'refunded' });
    assert.deepEqual(kindsIn(provider, orderId), ['capture', 'refund']);
  });

  it('takes money once and keeps none that was undone, whatever befalls any of its calls', async () => {
    assert.deepEqual(await harmsOf(createPayments, TROUBLES), []);
  });

  it('takes money once and keeps none that was undone, even where its lock keeps nobody out', async () => {
    const unlocked: Make = (open, provider) => createPayments(withoutLock(open), provider);

    assert.deepEqual(await harmsOf(unlocked, OVERTAKEN), []);
  });

  it('would keep money, and take it twice, with row and provider call in one transaction', async () => {
    const flawed: Make = (open, provider) => createPayments(inOneTransaction(open), provider);

    const harms = await harmsOf(flawed, ['dies after it']);

    assert.match(harms.join('\n'), /^a charge is undone: capture;/m);
    assert.match(harms.join('\n'), /^a charge is repeated: capture,capture;/m);
  });

  it('would never refund with one key for every attempt', async () => {
    const flawed: Make = (open, provider) =>
      createPayments(open, { ...provider, refund: (id) => provider.refund(id, `${id}:refund`) });

    const harms = await harmsOf(flawed, ['hears that it failed, and it did nothing']);

    assert.match(harms.join('\n'), /^an undo is repeated: capture;/m);
  });

  it('writes into its log what an error says, not what else it carries', async () => {
    const error = Object.assign(new Error('no answer'), { config: { authorization: 'sk_live' } });
    let log = '';
    const ill = await buildAdapter({
      databaseUrl: database.url,
      token: undefined,
      provider: { ...provider, create: () => Promise.reject(error) },
      logger: { stream: { write: (line: string) => void (log += line) } },
    });

    assert.equal((await chargeIn(ill)).statusCode, 503);

    assert.match(log, /no answer/);
    assert.doesNotMatch(log, /sk_live/);
    await ill.close();
  });

  it('gives up a connection to Postgres that has fallen silent', async () => {
    const proxy = await proxyTo(database.url);
    const databaseUrl = Object.assign(new URL(database.url), { port: proxy.port }).href;
    const far = await buildAdapter({
      databaseUrl,
      token: undefined,
      provider: createFakeProvider(),
      logger: false,
    });
    await far.ready();
    proxy.silence();
    mock.timers.enable({ apis: ['setTimeout'] });
    try {
      let status: number | undefined;
      void chargeIn(far).then(({ statusCode }) => (status = statusCode));
      for (let seconds = 0; seconds < 30 && status === undefined; seconds += 1) {
        mock.timers.tick(1_000);
        for (let turns = 0; turns < 10; turns += 1) await setImmediate();
      }
      assert.equal(status, 503);
    } finally {
      mock.timers.reset();
    }

    assert.equal((await chargeIn(far)).statusCode, 201);
    await far.close();
    await proxy.close();
  });

  const chargeIn = (adapter: FastifyInstance, orderId = newOrder()) =>
    adapter.inject({
      method: 'POST',
      url: '/charges',
      headers: { 'idempotency-key': `${orderId}:pay` },
      payload: chargeOf(orderId, 'pm_ok'),
    });

  const chargeOverHttp = (orderId: string, signal?: AbortSignal) =>
    post('/charges', `${orderId}:pay`, chargeOf(orderId, 'pm_ok'), signal);

  const undoOverHttp = (orderId: string, signal?: AbortSignal) =>
    post('/refunds', `${orderId}:comp:pay`, { orderId, chargeKey: `${orderId}:pay` }, signal);

  const post = (path: string, key: string, body: object, signal: AbortSignal | null = null) =>
    fetch(`${url}${path}`, {
      method: 'POST',
      headers: {
        authorization: `Bearer ${TOKEN}`,
        'content-type': 'application/json',
        'idempotency-key': key,
      },
      body: JSON.stringify(body),
      signal,
    });

  /** Goes through each story, with each trouble at each call that the adapter makes; tells what went wrong. */
  async function harmsOf(make: Make, troubles: readonly Trouble[]): Promise<readonly string[]> {
    const harms: string[] = [];
    const tell = async (name: keyof typeof STORIES, trouble: Trouble): Promise<void> => {
      for (let at = 1, hasMet = true; hasMet; at += 1) {
        // Kept errors are of harm to who hears them, forgotten keys to who comes late.
        const provider = createFakeProvider({ isForgetful: !trouble.startsWith('hears') });
        const ill = createTroubled(make, connect, provider, { trouble, at });
        const well = patient(make(connect, provider));
        const orderId = newOrder();
        await STORIES[name]({ orderId, ill, well, provider }).catch((error: unknown) => {
          const books = kindsIn(provider, orderId).join();
          harms.push(`${name}: ${books}; it ${trouble}, call ${at}. ${String(error)}`);
        });
        hasMet = ill.hasMet();
      }
    };
    const names = Object.keys(STORIES) as (keyof typeof STORIES)[];
    await Promise.all(names.flatMap((name) => troubles.map((trouble) => tell(name, trouble))));
    return harms;
  }
});

const newOrder = (): string => `ORD-${randomUUID()}`;

const chargeOf = (orderId: string, paymentMethod: string) => ({
  orderId,
  amount: 1000,
  currency: 'JPY',
  paymentMethod,
});

const charge = (payments: Payments, orderId: string, paymentMethod = 'pm_ok') =>
  payments.charge(`${orderId}:pay`, chargeOf(orderId, paymentMethod));

const undo = (payments: Payments, orderId: string) =>
  payments.undo(`${orderId}:comp:pay`, { orderId, chargeKey: `${orderId}:pay` });

const kindsIn = ({ books }: FakeProvider, orderId: string) =>
  books.filter((entry) => entry.orderId === orderId).map(({ kind }) => kind);

/** Asked as a worker asks: again, until there is an answer. */
function patient({ charge, undo }: Payments): Payments {
  const answerOf = async <T>(ask: () => Promise<T>): Promise<T> => {
    for (let left = 4; left > 0; left -= 1) {
      const answer = await ask().catch(() => undefined);
      if (answer !== undefined) return answer;
    }
    return ask();
  };
  return {
    charge: (...args) => answerOf(() => charge(...args)),
    undo: (...args) => answerOf(() => undo(...args)),
  };
}
