import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { freePort } from '../src/platform/http/free-port.js';
import { blocksOf, openShell } from './support/shell.js';
import type { Shell } from './support/shell.js';
import { sharedStack } from './support/stack.js';
import type { RunningStack } from './support/stack.js';
import { until } from './support/until.js';

const README = readFileSync(new URL('../README.md', import.meta.url), 'utf8');

const ROOT = fileURLToPath(new URL('..', import.meta.url));

/** The examples that a reader pastes. */
const BLOCKS = blocksOf(README);

const [
  START = '',
  TEST = '',
  FIRST_ORDER = '',
  SOLD_OUT = '',
  COMMAND_LINE = '',
  CANCEL = '',
  CLIENTS = '',
  FURTHER_API = '',
] = BLOCKS;

// One reader's session from the top of the page to its end: each test finds it as the one before left it.
describe('the README, as it is pasted into a shell,', function () {
  this.timeout(180_000);
  let stack: RunningStack;
  let shell: Shell;
  let firstAnswer = '';

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    shell = openShell(stack.env, base());
  });

  it('has no example but those that are tried here', () => {
    assert.equal(BLOCKS.length, 8);
    // What runs these: test/tutorial and every stack of the tests; whoever runs this.
    assert.deepEqual([START, TEST], ['npm ci && npm start\n', 'npm ci && npm test\n']);
  });

  it('places an order', async () => {
    firstAnswer = await paste(FIRST_ORDER);

    assert.match(firstAnswer, /^HTTP\/1.1 201 /);
    assert.match(firstAnswer, /"status":"confirmed"/);
    assert.doesNotMatch(firstAnswer, /idempotent-replayed/i);
  });

  it('answers the same command with the same bytes, and says so', async () => {
    const again = await paste(FIRST_ORDER);

    assert.match(again, /^HTTP\/1.1 201 /);
    assert.match(again, /^idempotent-replayed: true\r$/im);
    assert.equal(bodyOf(again), bodyOf(firstAnswer));
  });

  for (const [what, change, status, slug] of [
    [
      'another amount under the same key',
      (block: string) => block.replace('1000', '2000'),
      409,
      'idempotency-key-reused',
    ],
    [
      'no key',
      (block: string) => block.replace("-H 'Idempotency-Key: first-order'", ''),
      400,
      'idempotency-key-missing',
    ],
    [
      'a payment method that is declined',
      (block: string) =>
        block.replace('first-order', 'declined').replace('}', ',"paymentMethod":"pm_declined"}'),
      402,
      'payment-declined',
    ],
  ] as const) {
    it(`answers ${what} with ${status}`, async () => {
      const changed = change(FIRST_ORDER);
      assert.notEqual(changed, FIRST_ORDER);

      const answer = await paste(changed);

      assert.match(answer, new RegExp(`^HTTP/1.1 ${status} `));
      assert.match(answer, new RegExp(`"type":"/problems/${slug}"`));
      assert.ok(README.includes(`\`${status} ${slug}\``), 'the table says so');
    });
  }

  it('shows charge and refund of an order that is sold out', async () => {
    const ledger = JSON.parse(await paste(SOLD_OUT)) as { readonly kind: string }[];

    assert.deepEqual(
      ledger.map(({ kind }) => kind),
      ['charge', 'refund'],
    );
    const document = await stack.get(`/orders/${shell.orderId}`);
    assert.equal(document.json['reason'], 'out-of-stock');
  });

  it('takes a cancel, and refuses that of a confirmed order', async () => {
    const taken = await paste(CANCEL);
    shell.orderId = /ORD-[0-9a-f]+/.exec(bodyOf(firstAnswer))?.[0] ?? '';
    const refused = await paste(CANCEL);

    assert.match(taken, /^HTTP\/1.1 202 /);
    assert.match(refused, /^HTTP\/1.1 409 /);
    assert.match(refused, /"type":"\/problems\/order-not-cancellable"/);
  });

  it('places an order twice from the command line, proves it, and finds all well', async () => {
    const stdout = await paste(COMMAND_LINE);

    const ids = new Set(stdout.match(/ORD-[0-9a-f]{32}(?= )/g));
    assert.equal(ids.size, 1);
    assert.match(stdout, /^ {2}replayed/m);
    const counts = '1 order, 1 charge, 0 refunds, 1 reservation, 0 releases';
    assert.ok(stdout.includes(`\n${counts}\n`) && README.includes(`\`${counts}\``));
    assert.match(stdout, /, 0 failed\n$/);
  });

  it('adds, rotates, lists and revokes a client', async () => {
    const said = await paste(CLIENTS);

    const tokens = said.match(/^osaga_\S+$/gm) ?? [];
    assert.equal(new Set(tokens).size, 2);
    for (const token of tokens) {
      await until(async () => (await stack.get('/orders', token)).status === 401);
    }
  });

  it('starts a second API beside the stack', async () => {
    const port = String(await freePort());
    const block = FURTHER_API.replace('./.data', stack.env['DATA_DIR'] ?? '').replace('3010', port);
    const api = spawn('sh', ['-c', block], { cwd: ROOT, env: base(), detached: true });
    try {
      const url = `http://127.0.0.1:${port}/readyz`;
      await until(() =>
        fetch(url).then(
          ({ status }) => status === 200,
          () => false,
        ),
      );
    } finally {
      const ended = once(api, 'exit');
      process.kill(-(api.pid ?? 0), 'SIGTERM');
      await ended;
    }
  });

  const paste = (block: string): Promise<string> => shell.paste(block, { cwd: ROOT });
  const base = () => ({ PATH: process.env['PATH'], DATA_DIR: stack.env['DATA_DIR'] });
});

/** What follows the headers that `curl -i` shows. */
function bodyOf(answer: string): string {
  return answer.slice(answer.indexOf('\r\n\r\n') + 4);
}
