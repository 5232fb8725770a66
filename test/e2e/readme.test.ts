import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import { HAS_ADDED_STEPS } from '../support/added-steps.ts';
import { ROOT } from '../support/build.ts';
import { blocksOf, openShell } from '../support/shell.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';

const README = readFileSync(join(ROOT, 'README.md'), 'utf8');
const [START, FIRST_ORDER = '', SOLD_OUT = '', ...INSTALLS] = blocksOf(README);

const blockIn = (language: string): string => blocksOf(README, language)[0] ?? '';

describe('the README', function () {
  this.timeout(180_000); // builds, downloads and starts on a fresh machine

  it('shows the source of placeOrder without its imports', () => {
    const source = readFileSync(join(ROOT, 'src/workflows/place-order.ts'), 'utf8');

    // A fork's source has more lines.
    for (const line of blockIn('ts').split('\n')) assert.ok(source.includes(line), line);
    if (!HAS_ADDED_STEPS) assert.equal(blockIn('ts'), source.replaceAll(/^import [^;]*;\n+/gm, ''));
  });

  it('has no commands other than those that tests run', () => {
    // test/e2e/tutorial/tutorial.test.ts
    assert.equal(START, 'npm ci && npm start\n');
    assert.deepEqual(INSTALLS, [
      // test/e2e/packages/app-from-git.test.ts
      'npm install --allow-git=root git+file:///path/to/order-saga\nnpx order-saga start\n',
      // test/e2e/tutorial/tutorial.test.ts
      '(cd /path/to/order-saga && npm ci && npm run pack:core)\n' +
        `npm install /path/to/order-saga/order-saga-core-${packageJson.version}.tgz\n`,
    ]);
  });

  // Each test depends on the previous one.
  describe('pasted into a shell', () => {
    let stack: RunningStack;
    let first = '';

    before(async () => {
      stack = await sharedStack();
    });

    it('places an order, and gets the response that it shows', async () => {
      first = await paste(FIRST_ORDER);

      const shown = blockIn('json').replaceAll(/\s/g, '');
      assert.equal(withoutIds(first), withoutIds(shown));
    });

    it('gets the same response again, without a second charge', async () => {
      assert.equal(await paste(FIRST_ORDER), first);
      assert.deepEqual(await ledgerOf(first), ['charge']);
    });

    it('gets a conflict for another amount under the same key', async () => {
      assertProblem(
        await paste(FIRST_ORDER.replace('4500', '9000')),
        409,
        'idempotency-key-reused',
      );
    });

    it('finds the support console', async () => {
      const [, url] = /console\sat\s<(\S+)>/.exec(README) ?? [];

      assert.match(await paste(`curl --fail ${url ?? ''}`), /<!doctype html>/i);
    });

    it('gets a refund for a sold-out item', async () => {
      const response = await paste(SOLD_OUT);

      assertProblem(response, 422, 'out-of-stock');
      assert.deepEqual(await ledgerOf(response), ['charge', 'refund']);
    });

    const paste = (block: string): Promise<string> => openShell(stack.env).paste(block);

    async function ledgerOf(response: string): Promise<readonly string[]> {
      const { orderId } = JSON.parse(response) as { orderId: string };
      const ledger = await paste(`curl 'http://127.0.0.1:3001/ledger?orderId=${orderId}'`);
      return (JSON.parse(ledger) as { kind: string }[]).map(({ kind }) => kind);
    }
  });
});

const withoutIds = (response: string): string =>
  response.replaceAll(/(?<="(?:ORD|order)-)[0-9a-f]+…?/g, '');

function assertProblem(response: string, status: number, slug: string): void {
  const problem = JSON.parse(response) as { status: number; type: string };
  assert.deepEqual([problem.status, problem.type], [status, `/problems/${slug}`]);
  assert.ok(README.includes(`\`${status} ${slug}\``), 'the README names this problem');
}
