/** Restores both stores of `npm start` by the steps of docs/backups.md. Only Stripe and the shop remember what came later. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { OrderSaga } from '../../src/client/index.ts';
import type { OrderSagaError, PlaceParams } from '../../src/client/index.ts';
import { startPostgres } from '../../src/launcher/postgres/server.ts';
import { createHeldCallStore } from '../../src/orders/store/held-calls.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { command } from '../cli/command.ts';
import { ROOT } from '../support/build.ts';
import { condaPrograms } from '../support/conda.ts';
import { ApiError } from '../support/fake-stripe/account.ts';
import { startFakeStripe } from '../support/fake-stripe/server.ts';
import type { FakeStripe } from '../support/fake-stripe/server.ts';
import { stackOf } from '../support/launched-stack.ts';
import { execute } from '../support/process.ts';
import { blocksOf } from '../support/shell.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

const ORDER = { userId: 'ada', amount: 4_500, currency: 'USD', paymentMethod: 'pm_card_visa' };
const orderOf = (sku: string): PlaceParams => ({ ...ORDER, items: [{ sku, quantity: 1 }] });
const MUG = orderOf('DEFAULT');

/** The orders that a restore loses, by what they test. Each has its first body, and that of its retry if it differs. */
const LOST = {
  'the same body': [MUG],
  'another body': [MUG, { ...MUG, amount: 9_900 }],
  'an item that has sold out': [orderOf('LAST')],
  'a compensated order': [orderOf('SOLD-OUT'), MUG],
  'a refunded order': [MUG],
  'a pending payment': [{ ...MUG, paymentMethod: 'pm_card_authenticationRequired' }],
} satisfies Record<string, [PlaceParams, PlaceParams?]>;
const keyOf = (name: string): string => name.replaceAll(' ', '-');
const SHIPPED = ['the same body', 'another body', 'an item that has sold out'];

/** Both act on the data folder of a stopped stack. */
interface Method {
  readonly backUp: (dataDir: string, backup: string) => Promise<void>;
  readonly restore: (dataDir: string, backup: string) => Promise<void>;
}

const COPY: Method = {
  backUp: (dataDir, backup) => copy(dataDir, backup),
  async restore(dataDir, backup) {
    await copy(backup, dataDir);
    await runSqlFile(dataDir, await fromManual(/persistent_calls/, 'sql'));
  },
};

/** It leaves out `restore.sql`, because the workers must notice a dump by themselves. */
const DUMP: Method = {
  async backUp(dataDir, backup) {
    await mkdir(backup);
    await execute('sh', ['-c', 'cp --archive "$1"/temporal.db* "$2"', 'sh', dataDir, backup]);
    await forEachDatabase(dataDir, 'pg_dump', (name, url) => [
      '--format=custom',
      `--file=${join(backup, name)}`,
      url(name),
    ]);
  },
  async restore(dataDir, backup) {
    const replace = 'rm "$2"/temporal.db* && cp --archive "$1"/temporal.db* "$2"';
    await execute('sh', ['-c', replace, 'sh', backup, dataDir]);
    await forEachDatabase(dataDir, 'pg_restore', (name, url) => [
      ...['--clean', '--if-exists', '--create', '--exit-on-error'],
      `--dbname=${url('postgres')}`,
      join(backup, name),
    ]);
  },
};

for (const [what, method, settings] of [
  ['a dump', DUMP, { STEP_EXECUTION: 'local' }],
  ['a copy of the data folder', COPY, { PAYMENT_CAPTURE: 'manual' }],
] as const) {
  describe(`a shop on Stripe that has restored ${what}`, function () {
    this.timeout(300_000);
    const lostIds = new Map<string, string>();
    let stripe: FakeStripe;
    let stack: RunningStack;
    let shop: OrderSaga;
    let dataDir: string;
    let backup: string;
    let failed: { readonly orderId: string; readonly refundId: string };

    const place = (body: PlaceParams, idempotencyKey: string = randomUUID(), waitSeconds = 60) =>
      shop.orders.place(body, { idempotencyKey, waitSeconds });
    const setStock = (sku: string, onHand: number) =>
      stack.inventory.json(`/stock/${sku}`, { method: 'PUT', body: JSON.stringify({ onHand }) });
    const cli = (...args: string[]) => command({ DATA_DIR: dataDir }, args);
    const errorOfFailedRefund = async () =>
      (await shop.refunds.get(failed.orderId, failed.refundId)).steps[0]?.lastError ?? '';

    before(async () => {
      stripe = await startFakeStripe();
      stack = await startStack({
        PAYMENT_PROVIDER: 'stripe',
        STRIPE_SECRET_KEY: stripe.secretKey,
        STRIPE_API_URL: stripe.url,
        SPLIT_ROLES: 'off',
        ...settings,
      });
      shop = new OrderSaga({ url: `http://127.0.0.1:${stack.env['PORT']!}`, token: 'demo-token' });
      dataDir = stack.env['DATA_DIR']!;
      backup = join(dirname(dataDir), 'backup');
      await setStock('LAST', 1);

      // This refund has failed at the time of the backup, and is not stuck yet.
      const { orderId } = await place(MUG);
      const recover = stripe.reject('refund', new ApiError(503, 'Stripe is down.'));
      const options = { idempotencyKey: 'failed', waitSeconds: 0 };
      failed = await shop.orders.refund(orderId, { amount: 1_000 }, options);
      await until(async () => (await errorOfFailedRefund()).includes('503'));
      await stack.whileStopped(() => method.backUp(dataDir, backup));
      // Stripe never gets it, as if an operator had resolved it since.
      await createHeldCallStore(stack.ordersPool, false).hold(
        stack.ordersPool,
        { orderId, sagaId: failed.refundId },
        { who: 'ada', operator: 'ops', why: 'by hand' },
      );
      await until(async () =>
        (await errorOfFailedRefund()).includes('an operator has resolved it'),
      );
      recover();

      for (const [name, [body]] of Object.entries(LOST))
        lostIds.set(name, (await place(body, keyOf(name))).orderId);
      const refunded = lostIds.get('a refunded order')!;
      await shop.orders.refund(refunded, { amount: 'all' }, { idempotencyKey: 'all' });

      await stack.whileStopped(() => method.restore(dataDir, backup));
      stripe.expireKeys();
      await setStock('LAST', 0);
    });
    after(async () => {
      await stack.stop();
      await stripe.close();
    });

    for (const [name, [first, retry = first]] of Object.entries<[PlaceParams, PlaceParams?]>(
      LOST,
    )) {
      it(`makes no second payment for the lost key of ${name}`, async () => {
        const [key, firstOrderId] = [keyOf(name), lostIds.get(name)!];
        const before = [stripe.account.intents().length, stripe.moneyOf(firstOrderId)];

        const response = await stack.post(retry, { key });

        const { type, orderId } = response.json;
        assert.deepEqual(
          [response.status, type, response.json['firstOrderId']],
          [409, '/problems/duplicate-order', firstOrderId],
        );
        assert.equal((await stack.post(retry, { key })).text, response.text);
        const { status, reason, failure } = await shop.orders.get(String(orderId));
        assert.deepEqual(
          [status, reason, failure],
          ['cancelled', 'duplicate-order', { firstOrderId }],
        );
        assert.deepEqual([stripe.account.intents().length, stripe.moneyOf(firstOrderId)], before);
        assert.equal((await cli('explain', String(orderId))).exitCode, 0);
      });
    }

    it('holds the refund that had failed, and pays it once after a retry', async () => {
      await until(async () => (await errorOfFailedRefund()).includes('from before a restore'));
      assert.equal(stripe.moneyOf(failed.orderId).refunded, 0);

      await cli('ops', 'retry-refund', '--all', '--why', 'nobody has resolved it');

      assert.equal((await shop.refunds.wait(failed.orderId, failed.refundId)).status, 'succeeded');
      assert.equal(stripe.moneyOf(failed.orderId).refunded, 1_000);
    });

    it('finds the paid orders that it has lost, and has refunded none of them', async () => {
      const file = join(dirname(dataDir), 'lost.csv');
      const yesterday = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
      const [, , ...args] = (await fromManual(/order-saga audit/))
        .trim()
        .replace('2026-01-31', yesterday)
        .replace('lost.csv', file)
        .split(' ');

      await cli(...args);

      const rows = (await readFile(file, 'utf8'))
        .split('\n')
        .filter((row) => row.includes('no-order'));
      const shipped = SHIPPED.map((name) => lostIds.get(name)!);
      assert.deepEqual(rows.map((row) => row.split(',')[0]).sort(), shipped.sort());
      for (const orderId of shipped) {
        const { charges, refunded } = stripe.moneyOf(orderId);
        assert.deepEqual([charges, refunded], [1, 0]);
      }
    });

    it('cancels a lost pending payment with the manual’s compensations', async () => {
      const orderId = lostIds.get('a pending payment')!;
      const { env } = await stackOf(dataDir);
      const calls = (await fromManual(/POST \/releases/, 'http'))
        .replaceAll('ORD-…', orderId)
        .matchAll(/POST (\S+)\nIdempotency-Key: (\S+)\n\n(.+)/g);

      for (const [, path, key = '', body = ''] of calls) {
        const service = path === '/refunds' ? 'PAYMENT' : 'INVENTORY';
        const headers = {
          authorization: `Bearer ${env[`${service}_TOKEN`] ?? ''}`,
          'content-type': 'application/json',
          'idempotency-key': key,
        };
        const url = `http://127.0.0.1:${stack.env[`${service}_PORT`]!}${path!}`;
        assert.equal((await fetch(url, { method: 'POST', headers, body })).status, 200);
      }

      assert.equal(stripe.intentOf(orderId).status, 'canceled');
    });

    it('has the client throw after a 202', async () => {
      const { orderId: firstOrderId } = await place(MUG, 'async');
      await stack.whileStopped(() => method.restore(dataDir, backup));

      const ending = place(MUG, 'async', 0).then(({ orderId }) => shop.orders.wait(orderId));

      await assert.rejects(ending, ({ type, problem }: OrderSagaError) => {
        assert.deepEqual([type, problem?.firstOrderId], ['duplicate-order', firstOrderId]);
        return true;
      });
    });

    it('lets an isolated copy use the same key on the same account', async () => {
      await stack.whileStopped(async () => {
        await method.restore(dataDir, backup);
        await runSqlFile(dataDir, await fromManual(/webhook_endpoints/, 'sql'));
      });

      assert.equal((await place(MUG, keyOf('the same body'))).status, 'confirmed');
    });
  });
}

async function fromManual(text: RegExp, language = 'sh'): Promise<string> {
  const page = await readFile(join(ROOT, 'docs/backups.md'), 'utf8');
  // A block in a list is indented.
  const block = blocksOf(page.replaceAll(/^ {3}/gm, ''), language).find((one) => text.test(one));
  assert.ok(block !== undefined, `The manual has no block with ${String(text)}`);
  return block;
}

/** Runs the manual's command for `npm start`. */
async function runSqlFile(dataDir: string, sql: string): Promise<void> {
  const file = join(dirname(dataDir), 'step.sql');
  await writeFile(file, sql, { mode: 0o644 });
  const { uid, gid } = await stat(join(dataDir, 'postgres/data'));
  const env = { DATA_DIR: dataDir, SQL_FILE: file };
  await execute('sh', ['-c', await fromManual(/--single/)], { cwd: ROOT, env, uid, gid });
}

async function forEachDatabase(
  dataDir: string,
  program: string,
  argsOf: (name: string, url: (database: string) => string) => string[],
): Promise<void> {
  const path = join(await condaPrograms('postgresql', 18), program);
  const logFile = join(dirname(dataDir), 'postgres.log');
  const server = await startPostgres({
    dataDir,
    port: await freePort(),
    logFile,
    say: () => undefined,
  });
  try {
    for (const name of ['orders', 'payment', 'inventory'])
      await execute(path, argsOf(name, server.url));
  } finally {
    await server.stop();
  }
}

/** Preserves owners and modes, which Postgres requires. */
async function copy(from: string, to: string): Promise<void> {
  await rm(to, { recursive: true, force: true });
  await execute('cp', ['--archive', from, to]);
}
