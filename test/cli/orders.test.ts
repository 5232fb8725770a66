import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { freePort } from '../../src/platform/http/free-port.ts';
import { heal } from '../support/heal.ts';
import { startServer } from '../support/local-server.ts';
import { ended } from '../support/money.ts';
import { place } from '../support/placed.ts';
import { execute, runProcess } from '../support/process.ts';
import { forgetKey } from '../support/records.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { command, jsonOf } from './command.ts';
import type { CommandResult, Terminal } from './command.ts';

const ORDER = { userId: 'cli', amount: 1_000 };
const SUBMIT = ['submit', '--user', 'cli', '--amount', '1000'];

// oxlint-disable-next-line no-control-regex -- colour codes begin with ESC
const COLOUR = /\u001b\[/;

describe('the command line', () => {
  let stack: RunningStack;
  /** An environment with only DATA_DIR. */
  let env: Record<string, string>;

  const run = (args: readonly string[], terminal?: Terminal): Promise<CommandResult> =>
    command(env, args, terminal);
  const orderIdOf = ({ out }: CommandResult): string => /ORD-[0-9a-f]{32}/.exec(out)?.[0] ?? '';

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    env = { DATA_DIR: stack.env['DATA_DIR'] ?? '' };
  });
  afterEach(() => heal(stack));

  it('places an order under a key that it generates and prints', async () => {
    const ran = await run(SUBMIT);

    assert.equal(ran.exitCode, 0);
    const key = /^Idempotency-Key: (\S+)$/m.exec(ran.err)?.[1] ?? '';
    assert.match(ran.out, new RegExp(`confirmed\\n  key       ${key}\\n`));
    const again = await stack.post(ORDER, { key });
    assert.equal(again.json['orderId'], orderIdOf(ran));
  });

  it('sends every field of an order', async () => {
    const args = ['-u', 'u7', '-a', '1999', '-c', 'EUR', '-i', 'DEFAULT=2', '-p', 'pm_ok'];

    const ran = await run(['submit', ...args, '--json']);

    const { answer } = jsonOf(ran) as { answer: { orderId: string } };
    const { json } = await stack.get(`/orders/${answer.orderId}`);
    assert.deepEqual(
      [json['userId'], json['amount'], json['currency'], json['items']],
      ['u7', 1_999, 'EUR', [{ sku: 'DEFAULT', quantity: 2 }]],
    );
  });

  it('replays the response for a used key, and says so', async () => {
    const key = randomUUID();
    const first = await run([...SUBMIT, '--key', key]);

    const again = await run([...SUBMIT, '--key', key]);
    const json = await run([...SUBMIT, '--key', key, '--json']);

    assert.deepEqual([again.exitCode, orderIdOf(again)], [0, orderIdOf(first)]);
    assert.match(again.out, /^ {2}replayed/m);
    assert.doesNotMatch(first.out, /replayed/);
    assert.deepEqual(jsonOf(json), {
      key,
      httpStatus: 201,
      replayed: true,
      answer: jsonOf(json)['answer'],
    });
  });

  it('explains the problem and exits with 3 if a key is reused for another order', async () => {
    const key = randomUUID();
    await run([...SUBMIT, '--key', key]);

    const other = ['submit', '-u', 'cli', '-a', '2000', '--key', key];
    const [rejected, json] = [await run(other), await run([...other, '--json'])];

    assert.deepEqual([rejected.exitCode, rejected.out], [3, '']);
    assert.match(
      rejected.err,
      /\(409 idempotency-key-reused\)\.\n.*may have taken effect.*order-saga list -q KEY/,
    );
    const { error } = jsonOf(json) as { error: { type: string } };
    assert.deepEqual([json.exitCode, error.type], [3, '/problems/idempotency-key-reused']);
  });

  it('names the order of an expired key, and exits with 3', async () => {
    const key = randomUUID();
    const orderId = orderIdOf(await run([...SUBMIT, '--key', key]));
    await forgetKey(stack, key);

    const again = await run([...SUBMIT, '--key', key]);

    assert.deepEqual([again.exitCode, again.out], [3, '']);
    assert.match(again.err, /\(409 idempotency-key-expired\)/);
    assert.ok(again.err.includes(`${orderId}, whose status is confirmed`), again.err);
  });

  for (const [what, args, slug] of [
    ['sold out', ['--item', 'SOLD-OUT'], 'out-of-stock'],
    ['declined', ['--payment-method', 'pm_declined'], 'payment-declined'],
  ] as const) {
    it(`exits with 1 if the order is ${what}`, async () => {
      const ran = await run([...SUBMIT, ...args]);

      assert.equal(ran.exitCode, 1);
      assert.match(ran.out, new RegExp(`cancelled, ${slug}\n`));
    });
  }

  it('exits with 0 for --wait 0, and with 6 if the wait times out', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);

    const sent = await run([...SUBMIT, '--wait', '0']);
    const waited = await run([...SUBMIT, '--wait', '1']);

    assert.deepEqual([sent.exitCode, waited.exitCode], [0, 6]);
    for (const ran of [sent, waited]) assert.match(ran.out, /processing/);
    await heal(stack);
    for (const ran of [sent, waited]) assert.equal(await ended(stack, orderIdOf(ran)), 'confirmed');
  });

  it('shows an order as text, and as the API’s document', async () => {
    const { orderId } = (await stack.post(ORDER)).json as { orderId: string };

    const text = await run(['status', orderId]);
    const json = await run(['status', orderId, '--json']);
    const asOperator = await run(['status', orderId, '--operator', '--json']);

    assert.match(text.out, new RegExp(`^${orderId}  confirmed\n`));
    assert.match(text.out, new RegExp(`payment +done +${orderId}:pay`));
    const document = (await stack.get(`/orders/${orderId}`)).json;
    assert.deepEqual([jsonOf(json), jsonOf(asOperator)], [document, document]);
  });

  it('reports an unknown order', async () => {
    for (const args of [['status'], ['watch'], ['cancel'], ['explain']]) {
      const ran = await run([...args, 'ORD-00000000000000000000000000000000']);

      assert.equal(ran.exitCode, 3, args[0]);
      assert.match(ran.err, /\(404 not-found\)|There is no order/);
    }
  });

  it('cancels an order and watches it to its end', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const { orderId } = await place(stack, ORDER);
    let seen = '';
    const watching = run(['watch', orderId], { onOut: (text) => (seen += text) });
    await until(() => seen.includes('processing'));

    const cancelled = await run(['cancel', orderId]);
    const ran = await watching;

    assert.equal(cancelled.exitCode, 0);
    assert.match(cancelled.out, /the cancel was accepted/);
    assert.equal(ran.exitCode, 1);
    assert.match(ran.out, /Refund done, key .*:comp:pay\n/);
    assert.match(ran.out, /Order cancelled, order-cancelled\n$/);
    assert.match((await run(['cancel', orderId])).out, /is cancelled/);
  });

  it('prints one JSON document per line until the order is confirmed', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    // Some parsers treat this character as a line end, but an event stream does not.
    const userId = 'a\u2028b';
    const { orderId } = await place(stack, { ...ORDER, userId });
    let seen = '';
    const watching = run(['watch', orderId, '--json'], { onOut: (text) => (seen += text) });
    await until(() => seen !== '');
    await heal(stack);

    const ran = await watching;

    const documents = ran.out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { status: string });
    assert.equal(ran.exitCode, 0);
    assert.ok(documents.length >= 2);
    assert.deepEqual([documents[0]?.status, documents.at(-1)?.status], ['processing', 'confirmed']);
  });

  it('stops watching at ctrl-c, and leaves the order alone', async () => {
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);
    const { orderId } = await place(stack, ORDER);
    const ctrlC = new AbortController();

    const ran = await run(['watch', orderId], {
      interrupted: ctrlC.signal,
      onOut: () => setImmediate(() => ctrlC.abort()),
    });

    assert.equal(ran.exitCode, 130);
    await heal(stack);
    assert.equal(await ended(stack, orderId), 'confirmed');
  });

  it('refuses to cancel a confirmed order', async () => {
    const { orderId } = (await stack.post(ORDER)).json as { orderId: string };

    const ran = await run(['cancel', orderId]);

    assert.equal(ran.exitCode, 3);
    assert.match(ran.err, /409 order-not-cancellable/);
  });

  it('lists orders by pages, with filters', async () => {
    const user = randomUUID();
    const placed = [];
    for (let count = 0; count < 3; count += 1) {
      const { json } = await stack.post({ ...ORDER, userId: user });
      placed.unshift(json['orderId']);
    }

    const first = await run(['list', '--user', user, '--limit', '2']);
    const cursor = /--cursor (\S+)/.exec(first.err)?.[1] ?? '';
    const second = await run([
      'list',
      '--user',
      user,
      '--limit',
      '2',
      '--cursor',
      cursor,
      '--json',
    ]);
    const none = await run(['list', '--user', user, '--status', 'cancelled']);

    assert.deepEqual(first.out.match(/ORD-[0-9a-f]+/g), placed.slice(0, 2));
    const { orders, nextCursor } = jsonOf(second) as {
      orders: { orderId: string }[];
      nextCursor: unknown;
    };
    assert.deepEqual([orders.map(({ orderId }) => orderId), nextCursor], [placed.slice(2), null]);
    assert.deepEqual([none.exitCode, none.out], [0, '']);
  });

  it('rejects a tenant’s token for an operator’s list, which would look empty', async () => {
    const theirs = { ...env, ORDER_SAGA_OPERATOR_TOKEN: 'demo-token' };

    const ran = await command(theirs, ['list', '--operator']);

    assert.equal(ran.exitCode, 3);
    assert.match(ran.err, /token of a tenant.*--operator/s);
  });

  it('lists a stuck compensation for an operator, who can settle it', async () => {
    await stack.payment.faults([
      { operation: 'refund', fault: 'error-before', status: 400, times: 1 },
    ]);
    const soldOut = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
    const { orderId } = await place(stack, soldOut);
    const status = async () => (await stack.get(`/orders/${orderId}`)).json['status'];
    await until(async () => (await status()) === 'needs_attention');

    const stuck = await run(['status', orderId]);
    const listed = await run(['list', '--operator', '--limit', '100']);
    const ran = await run(['ops', 'retry', orderId, 'payment', '--who', 'ada', '--why', 'healed']);
    await ended(stack, orderId);
    const again = await run(['ops', 'resolve', orderId, 'payment', '--why', 'late', '--json']);

    assert.match(stuck.err, new RegExp(`npx order-saga ops retry ${orderId} payment --why`));
    assert.match(listed.out, new RegExp(`${orderId}  needs an operator`));
    assert.equal(ran.exitCode, 0);
    assert.match(ran.out, /compensation is retried now/);
    const shown = await run(['status', orderId, '--operator']);
    assert.match(shown.out, /retry +ada \(token ops\): healed/);
    const { error } = jsonOf(again) as { error: { type: string } };
    assert.deepEqual([again.exitCode, error.type], [3, '/problems/undo-not-stuck']);
  });

  it('has colours in a terminal, and none in a pipe or in JSON', async () => {
    const { orderId } = (await stack.post(ORDER)).json as { orderId: string };

    const [terminal, plain, pipe, json] = await Promise.all([
      run(['status', orderId], { hasColors: true }),
      run(['status', orderId], { hasColors: false }),
      run(['status', orderId]),
      run(['status', orderId, '--json'], { hasColors: true }),
    ]);

    assert.match(terminal.out, COLOUR);
    for (const { out } of [plain, pipe, json]) assert.doesNotMatch(out, COLOUR);
    assert.equal(pipe.out, plain.out);
  });

  it('runs as a program, with its own exit code and streams', async () => {
    const bin = join(import.meta.dirname, '../../bin/order-saga.js');

    const { stdout, stderr } = await execute(bin, ['list', '--json'], {
      env: { PATH: process.env['PATH'], ...env },
    });
    const rejected = await runProcess(bin, ['status', 'nope'], {
      env: { PATH: process.env['PATH'], ...env },
    });

    assert.ok('orders' in (JSON.parse(stdout) as object));
    assert.match(stderr, /Using the stack on /);
    assert.doesNotMatch(stdout + stderr, COLOUR);
    assert.deepEqual([rejected.exitCode, rejected.stdout], [3, '']);
  });

  it('calls the API that ORDER_SAGA_URL names, with the token that is set', async () => {
    const url = `http://127.0.0.1:${stack.env['PORT'] ?? ''}`;
    const ORDER_SAGA_TOKEN = 'other-token';

    const ran = await command({ ORDER_SAGA_URL: url, ORDER_SAGA_TOKEN }, [...SUBMIT, '--json']);
    const wrong = await command({ ORDER_SAGA_URL: url, ORDER_SAGA_TOKEN: 'wrong' }, ['list']);

    assert.equal(ran.exitCode, 0);
    const { answer } = jsonOf(ran) as { answer: { orderId: string } };
    assert.equal((await stack.get(`/orders/${answer.orderId}`, 'other-token')).status, 200);
    assert.equal((await stack.get(`/orders/${answer.orderId}`)).status, 404);
    assert.equal(wrong.exitCode, 3);
    assert.match(wrong.err, /401 unauthorized/);
  });

  it('sends no token of a stack here to an API elsewhere', async () => {
    const elsewhere = `http://127.0.0.1:${await freePort()}`;
    const ran = await command({ ...env, ORDER_SAGA_URL: elsewhere }, ['list']);

    assert.equal(ran.exitCode, 2);
    assert.match(ran.err, /Set ORDER_SAGA_TOKEN/);
  });

  it('exits with 4 and says that nothing is lost if the API is down or returns 503', async () => {
    const down = `http://127.0.0.1:${await freePort()}`;
    const busy = await startServer((_request, response) => {
      const problem = { type: '/problems/overloaded', title: 'Too much to do', status: 503 };
      response.writeHead(503, { 'content-type': 'application/problem+json' });
      response.end(JSON.stringify({ ...problem, detail: 'Repeat it with the same key.' }));
    });

    const gone = await command({ ORDER_SAGA_URL: down, ORDER_SAGA_TOKEN: 't' }, SUBMIT);
    const rejected = await command({ ORDER_SAGA_URL: busy.url, ORDER_SAGA_TOKEN: 't' }, SUBMIT);
    busy.close();

    assert.deepEqual([gone.exitCode, rejected.exitCode], [4, 4]);
    assert.match(gone.err, /can not be reached\.\nNothing is lost/);
    assert.match(
      rejected.err,
      /Too much to do \(503 overloaded\)\.\nRepeat it with the same key\./,
    );
  });

  for (const [what, args, says] of [
    ['no command', [], /Usage: order-saga/],
    ['an unknown command', ['submmit'], /Did you mean submit\?/],
    ['an order without an amount', ['submit', '-u', 'a'], /'-a, --amount <n>' not specified/],
    [
      'an amount with a fraction',
      ['submit', '-u', 'a', '-a', '1.5'],
      /integer from 1 to 9007199254740991/,
    ],
    ['a quantity of zero', ['submit', '-u', 'a', '-a', '1', '-i', 'A=0'], /integer from 1 to 1000/],
    ['a quantity that is left out', ['submit', '-u', 'a', '-a', '1', '-i', 'A='], /SKU=2/],
    [
      'a key that is invalid in a header',
      ['submit', '-u', 'a', '-a', '1', '-k', 'é'],
      /visible ASCII/,
    ],
    ['an unknown status', ['list', '-s', 'done'], /Allowed choices are processing,/],
    ['an operator action without a reason', ['ops', 'retry', 'ORD-1', 'payment'], /'--why <text>'/],
    [
      'a retry without a target',
      ['ops', 'retry', '--why', 'x'],
      /Name an order and a step, or --all/,
    ],
    [
      'a retry with both an order and --all',
      ['ops', 'retry', 'ORD-1', '--all', 'payment', '--why', 'x'],
      /or --all/,
    ],
    [
      'an unknown step',
      ['ops', 'retry', 'ORD-1', 'delivery', '--why', 'x'],
      /payment, (\w+, )*inventory/,
    ],
  ] as const) {
    it(`exits with 2 for ${what}`, async () => {
      const ran = await run(args);

      assert.deepEqual([ran.exitCode, ran.out], [2, '']);
      assert.match(ran.err, says);
    });
  }

  it('says what to do if no stack runs, and exits with 2', async () => {
    const ran = await command({ DATA_DIR: '/nowhere' }, ['list']);

    assert.equal(ran.exitCode, 2);
    assert.match(
      ran.err,
      /No stack runs on \/nowhere\.\nStart one here with "npx order-saga start"/,
    );
  });

  it('shows exit codes or an example in the help of each command', async () => {
    const whole = await run(['--help']);
    const names = [...whole.out.matchAll(/^ {2}([a-z]+) .*/gm)].map(([, name = '']) => name);

    assert.ok(['submit', 'explain', 'doctor', 'ops'].every((name) => names.includes(name)));
    for (const name of ['submit', 'status', 'watch', 'list', 'explain', 'doctor']) {
      const { exitCode, out } = await run([name, '--help']);

      assert.equal(exitCode, 0);
      assert.match(out, /Examples?:\n {2}npx order-saga|Exit codes:\n/, name);
    }
  });
});
