import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { heal } from '../support/heal.ts';
import { startServer } from '../support/local-server.ts';
import { ended } from '../support/money.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { command, jsonOf } from './command.ts';
import type { CommandResult } from './command.ts';

const SUBMIT = ['submit', '--user', 'cli', '--amount', '1000'];

const orderIdOf = ({ out }: CommandResult): string => /ORD-[0-9a-f]{32}/.exec(out)?.[0] ?? '';

describe('the command line, after the order', () => {
  let stack: RunningStack;
  let env: Record<string, string>;
  const run = (...args: string[]): Promise<CommandResult> => command(env, args);
  const confirmed = async (): Promise<string> => orderIdOf(await run(...SUBMIT));
  const refundsOf = async (orderId: string) =>
    jsonOf(await run('list-refunds', orderId, '--json'))['refunds'] as RefundDocument[];

  async function explained(orderId: string): Promise<string> {
    const { exitCode, out, err } = await run('explain', orderId);
    assert.equal(exitCode, 0, out + err);
    return out;
  }

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    env = { DATA_DIR: stack.env['DATA_DIR'] ?? '' };
  });
  afterEach(() => heal(stack));

  it('refunds a part once under the key that it shows, and then the rest with a restock', async () => {
    const orderId = await confirmed();
    const part = ['refund', orderId, '--amount', '300', '--reason', 'damaged'];

    const first = await run(...part);
    const key = /^Idempotency-Key: (\S+)$/m.exec(first.err)?.[1] ?? '';
    const again = await run(...part, '--key', key);
    const tooMuch = await run('refund', orderId, '--amount', '701');
    const partly = await run('status', orderId);
    const rest = await run('refund', orderId, '--restock', '--operator', '--who', 'ada', '--json');

    assert.deepEqual(
      [first, again, tooMuch, rest].map(({ exitCode }) => exitCode),
      [0, 0, 3, 0],
    );
    assert.match(first.out, /^REF-[0-9a-f]{32} {2}succeeded\n/);
    assert.match(again.out, /^ {2}replayed/m);
    assert.match(tooMuch.err, /refund-exceeds-charge.*700 of 1000/s);
    assert.match(partly.out, /^ {2}Charged ¥1,000, refunded ¥300$/m);
    assert.equal((jsonOf(rest)['refund'] as RefundDocument).amount, 700);
    assert.match(
      (await run('list-refunds', orderId)).out,
      /300 .*\n {2}reason: damaged\n.*700 .*\n {2}requested by ada \(token ops\)\n {2}items: 1 × DEFAULT\n {2}restock: done\n$/,
    );
    assert.match(
      await explained(orderId),
      /\n1 order, 1 charge, 2 refunds, 1 reservation, 1 release\n$/,
    );
  });

  it('tells how to repeat a refund that is pending or was interrupted', async () => {
    const orderId = await confirmed();
    await stack.payment.faults([{ operation: 'refund', fault: 'hold' }]);
    const args = ['refund', orderId, '--amount', '300', '--key', 'k1'];
    const ctrlC = new AbortController();

    const waiting = command(env, args, { interrupted: ctrlC.signal });
    await until(async () => (await refundsOf(orderId)).length > 0);
    ctrlC.abort();
    const interrupted = await waiting;
    const [sent, waited] = [await run(...args, '--wait', '0'), await run(...args, '--wait', '1')];
    await explained(orderId);
    await heal(stack);
    const done = await run(...args);

    assert.deepEqual(
      [interrupted, sent, waited, done].map(({ exitCode }) => exitCode),
      [130, 0, 6, 0],
    );
    for (const { err } of [interrupted, waited]) assert.match(err, /same command with --key k1/);
    assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
  });

  for (const action of ['retry', 'resolve'] as const) {
    it(`lists a stuck refund for an operator, who can ${action} it`, async () => {
      const orderId = await confirmed();
      await stack.payment.faults([
        { operation: 'refund', fault: 'error-before', status: 400, times: 1 },
      ]);
      await run('refund', orderId, '--wait', '0');
      await until(async () => (await refundsOf(orderId))[0]?.needsAttention === true);
      const { refundId } = (await refundsOf(orderId))[0]!;

      const [listed, doctor] = [await run('ops', 'list-refunds'), await run('doctor')];
      const queue = await run('list', '--operator');
      await explained(orderId);
      const way = action === 'resolve' ? ['--paid-outside'] : [];
      const settle = ['ops', `${action}-refund`, orderId, refundId, '--why', 'fixed', ...way];
      const settled = await run(...settle);
      await until(async () => (await refundsOf(orderId))[0]?.status === 'succeeded');
      const late = await run(...settle);

      assert.match(
        listed.out,
        new RegExp(
          `${orderId}  ${refundId}  needs an operator .*\n  refund: stuck\n  last error of refund: .*400.*\n.*has rejected it`,
        ),
      );
      assert.match(doctor.out, /^warn +refunds +\d+ needs? an operator\n.*ops list-refunds/m);
      assert.match(doctor.out, /^warn +orders .*\d refund-stuck/m);
      assert.match(queue.out, new RegExp(`^${orderId} +confirmed .* refund-stuck$`, 'm'));
      assert.deepEqual([settled.exitCode, late.exitCode], [0, 3]);
      assert.match(late.err, /409 refund-not-stuck/);
      assert.match(await explained(orderId), action === 'retry' ? /, 1 refund, / : /, 0 refunds, /);
    });
  }

  it('returns some units with money and the rest without, and explain and audit agree', async () => {
    const orderId = orderIdOf(await run(...SUBMIT, '--item', 'DEFAULT=3'));
    const refund = (...args: string[]) => run('refund', orderId, ...args);

    const one = await refund('--amount', '300', '--item', 'DEFAULT');
    const tooMany = await refund('--amount', '300', '--item', 'DEFAULT=3');
    const unpriced = await refund('--item', 'DEFAULT');
    const nothing = await refund('--amount', '0');
    const rest = await refund('--amount', '0', '--restock');

    assert.deepEqual(
      [one, tooMany, unpriced, nothing, rest].map(({ exitCode }) => exitCode),
      [0, 3, 2, 2, 0],
    );
    assert.match(one.out, /^ {2}restock {3}1 × DEFAULT$/m);
    assert.match(tooMany.err, /restock-exceeds-order.*by 1 × DEFAULT/s);
    assert.match(unpriced.err, /--item needs --amount/);
    assert.match(
      await explained(orderId),
      /items: 2 × DEFAULT\n.*\n1 order, 1 charge, 1 refund, 1 reservation, 2 releases\n$/s,
    );
    const audit = await run('audit', '--from', '2020-01-01');
    assert.match(audit.out, /orders/);
    assert.ok(!audit.out.includes(orderId), audit.out);
  });

  it('counts the money of a refund whose restock is stuck, and acts only on the named step', async () => {
    const orderId = await confirmed();
    await stack.inventory.faults([{ operation: 'release', fault: 'error-before', status: 400 }]);
    await run('refund', orderId, '--restock', '--wait', '0');
    await until(async () => (await refundsOf(orderId))[0]?.needsAttention === true);
    const { refundId } = (await refundsOf(orderId))[0]!;
    const resolve = (step: string) =>
      run('ops', 'resolve-refund', orderId, refundId, '--step', step, '--why', 'counted by hand');

    const { out, err } = await run('status', orderId);
    await explained(orderId);

    assert.match(out, /needs an operator +refund-stuck\n.*refunded +¥1,000\n.*Refunded ¥1,000\n$/s);
    assert.match(err, /retry-refund .* --step restock /);
    assert.match((await resolve('refund')).err, /409 refund-not-stuck/);
    assert.match((await resolve('restock')).out, /is stored\.\n(Wait:|Put the returned items)/);
    await until(async () => (await refundsOf(orderId))[0]?.status === 'succeeded');
    const order = jsonOf(await run('status', orderId, '--json'));
    assert.deepEqual([order['attention'], order['amountRefunded']], [[], 1000]);
  });

  it('shows a tenant neither the refunds of others nor an operator’s list', async () => {
    const orderId = await confirmed();
    const other = {
      ...env,
      ORDER_SAGA_TOKEN: 'other-token',
      ORDER_SAGA_OPERATOR_TOKEN: 'other-token',
    };

    for (const args of [
      ['refund', orderId],
      ['list-refunds', orderId],
      ['ops', 'list-refunds'],
    ]) {
      const ran = await command(other, args);

      assert.deepEqual([ran.exitCode, ran.out], [3, ''], args.join(' '));
    }
  });

  it('sends the shop’s own fields, shows them as text, and finds the order by them', async () => {
    const [reference, key] = [randomUUID(), randomUUID()];
    const note = 'note=\u001b[31mred\u001b]0;title\u0007\nRefunded\u202e';
    const fields = ['--reference', reference, '-m', note, '-m', 'sum=1=1', '--key', key];
    const orderId = orderIdOf(await run(...SUBMIT, ...fields, '--payment-customer', 'cus_1'));
    const found = async (...filters: string[]) =>
      (jsonOf(await run('list', ...filters, '--json'))['orders'] as OrderDocument[]).map(
        (order) => order.orderId,
      );

    const { out } = await command(env, ['status', orderId]);

    assert.match(out, new RegExp(`reference +${reference}\n`));
    assert.match(out, /note=�\[31mred�\]0;title� Refunded�\n/);
    assert.match(out, / sum=1=1\n/);
    const mine = ['--reference', reference];
    for (const filters of [
      mine,
      ['-q', key],
      ['--operator', '-q', reference],
      [...mine, '--tenant', 'demo'],
      [...mine, '--created-from', '2020-01-01'],
    ]) {
      assert.deepEqual(await found(...filters), [orderId], filters.join(' '));
    }
    assert.deepEqual(await found(...mine, '--created-to', '2020-01-01'), []);
    assert.deepEqual(await found(...mine, '--tenant', 'other'), []);
    assert.ok(!(await found('--operator')).includes(orderId));
    assert.ok((await found('--operator', '--status', 'all')).includes(orderId));
  });

  it('shows why an order was rejected', async () => {
    const declined = await run('status', orderIdOf(await run(...SUBMIT, '-p', 'pm_declined')));
    const soldOut = await run('status', orderIdOf(await run(...SUBMIT, '-i', 'SOLD-OUT')));

    assert.match(declined.out, /decline code +generic_decline\n.*Never charged\n$/s);
    assert.match(soldOut.out, /unavailable +SOLD-OUT\n.*Refunded ¥1,000\n$/s);
    await explained(orderIdOf(soldOut));
  });

  it('prints the URL of a pending payment, which confirms the order', async () => {
    const placed = await run(...SUBMIT, '-p', 'pm_requires_action');
    const orderId = orderIdOf(placed);
    const url = /Send the customer to:\n +(\S+)\n/.exec(placed.out)?.[1] ?? '';

    assert.equal(placed.exitCode, 6);
    assert.ok((await run('status', orderId)).out.includes(url));
    assert.match(await explained(orderId), /state: pending, waits for the customer \(redirect\)/);
    await fetch(url, {
      method: 'POST',
      body: new URLSearchParams({ result: 'approve' }),
      redirect: 'manual',
    });
    assert.equal((await run('watch', orderId)).exitCode, 0);
    assert.match(await explained(orderId), /, 1 charge, /);
  });

  it('lets an operator cancel a pending payment', async () => {
    const orderId = orderIdOf(await run(...SUBMIT, '-p', 'pm_requires_action'));

    const ran = await run('cancel', orderId, '--operator', '--who', 'ada');

    assert.equal(ran.exitCode, 0, ran.err);
    assert.equal(await ended(stack, orderId), 'cancelled');
    assert.match((await run('status', orderId)).out, /by ada \(token ops\)\n.*Never charged\n$/s);
    await explained(orderId);
  });

  for (const [args, says] of [
    [[...SUBMIT, '-m', 'note'], /key=value/],
    [[...SUBMIT, '-m', 'a=1', '-m', 'a=2'], /given twice/],
    [['refund', 'ORD-1', '--amount', '0'], /at least 1, unless goods/],
    [['ops', 'resolve-refund', 'ORD-1', 'REF-1'], /'--why <text>'/],
    [
      ['ops', 'resolve-refund', 'ORD-1', 'REF-1', '--why', 'x', '--amount', '3'],
      /needs --paid-outside/,
    ],
    [['ops', 'resolve', 'ORD-1', 'payment', '--why', 'x', '--amount', '3'], /needs --paid-outside/],
    [['ops', 'decide-refund', 'ORD-1', 'REF-1', '--why', 'x'], /--paid-by or --in-addition-to/],
  ] as const) {
    it(`rejects "${args.join(' ')}" with 2`, async () => {
      const ran = await run(...args);

      assert.equal(ran.exitCode, 2);
      assert.match(ran.err, says);
    });
  }
});

describe('ops list-refunds', () => {
  const at = '2026-01-01T00:00:00.000Z';
  const refundOf = (orderId: string) => ({
    orderId,
    refundId: `REF-${orderId}`,
    amount: 100,
    currency: 'USD',
    status: 'pending',
    needsAttention: true,
    items: [],
    steps: [],
    createdAt: at,
  });
  const orderOf = (orderId: string) => ({
    orderId,
    currency: 'USD',
    moneyActions: [{ action: 'lift', refundId: `REF-${orderId}`, who: 'ada', why: orderId, at }],
  });

  it('reads the orders in one page, and only those singly that the page lacks', async () => {
    const bodies: Record<string, object> = {
      '/refunds/needing-attention': { refunds: ['a', 'b', 'c'].map(refundOf) },
      '/orders': { orders: ['other', 'c', 'b'].map(orderOf), nextCursor: 'more' },
      '/orders/a': orderOf('a'),
    };
    const asked: string[] = [];
    const api = await startServer(({ url = '' }, response) => {
      asked.push(url);
      response.writeHead(200, { 'content-type': 'application/json' });
      response.end(JSON.stringify(bodies[url.replace(/\?.*/, '')] ?? {}));
    });
    const env = { ORDER_SAGA_URL: api.url, ORDER_SAGA_OPERATOR_TOKEN: 't' };

    const { out } = await command(env, ['ops', 'list-refunds']).finally(api.close);

    assert.deepEqual(asked.slice(1), [
      '/refunds/needing-attention',
      '/orders?attention=true&limit=100',
      '/orders/a',
    ]);
    assert.deepEqual(out.match(/(?<=lift at .* by ada: ).*/g), ['a', 'b', 'c']);
  });
});
