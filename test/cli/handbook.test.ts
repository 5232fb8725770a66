import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { RefundDocument } from '../../src/orders/documents.ts';
import { ROOT } from '../support/build.ts';
import { heal } from '../support/heal.ts';
import { blocksOf, openShell } from '../support/shell.ts';
import type { Shell } from '../support/shell.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

/** Replaces `npx order-saga`, which takes two seconds to start. The README's test runs the real one. */
const NPX = 'npx() { shift; node bin/order-saga.js "$@"; }\n';
const PRACTICE = sectionOf('demo.md', 'Practice the runbook');
const [MAKE_STUCK_COMPENSATION = '', MAKE_STUCK_REFUND = '', MAKE_MONEY_KEPT = ''] = PRACTICE;
const COMPENSATION = sectionOf('operations.md', 'A stuck compensation');
const REFUND = sectionOf('operations.md', 'A stuck refund');
const [RETRY_ALL = '', RETRY_ALL_REFUNDS = ''] = sectionOf('operations.md', 'After an outage');
const KEPT = sectionOf('operations.md', 'Money kept');

describe('the manual, pasted into a shell,', function () {
  this.timeout(120_000);
  let stack: RunningStack;
  let shell: Shell;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    shell = openShell(stack.env, {
      PATH: process.env['PATH'],
      DATA_DIR: stack.env['DATA_DIR'],
    });
  });
  afterEach(() => heal(stack));

  describe('for a stuck compensation,', () => {
    const [find = '', retry = '', resolve = ''] = COMPENSATION;

    it('finds and retries one, and leaves another alone', async () => {
      assert.equal(PRACTICE.length, 3);
      assert.equal(COMPENSATION.length, 3);
      const other = await makeStuck();
      const orderId = await makeStuck();

      const found = await paste(find);
      await paste(retry);

      assert.ok(found.includes(other));
      assert.match(found, /\/refunds returned 400/);
      await untilStatus(orderId, 'cancelled');
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
      assert.deepEqual(await stack.payment.kinds(other), ['charge']);
      shell.orderId = other;
      await paste(retry);
      await untilStatus(other, 'cancelled');
    });

    it('retries all of a step', async () => {
      const stuck = [await makeStuck(), await makeStuck()];

      await paste(RETRY_ALL);

      for (const orderId of stuck) {
        await untilStatus(orderId, 'cancelled');
        assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
      }
    });

    it('resolves one without moving money', async () => {
      const orderId = await makeStuck();

      await paste(resolve);

      await untilStatus(orderId, 'cancelled');
      const { json } = await stack.get(`/orders/${orderId}`);
      assert.equal(json['reason'], 'resolved-by-operator');
      assert.match(await paste(find), /\bresolved(?!-)/);
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
    });

    async function makeStuck(): Promise<string> {
      await paste(MAKE_STUCK_COMPENSATION);
      await untilStatus(shell.orderId, 'needs_attention');
      return shell.orderId;
    }
  });

  describe('for a stuck refund,', () => {
    const [find = '', retry = '', resolve = '', check = ''] = REFUND;

    for (const [action, block, state, ledger] of [
      ['retries', retry, 'done', ['charge', 'refund']],
      ['bulk-retries', RETRY_ALL_REFUNDS, 'done', ['charge', 'refund']],
      ['resolves', resolve, 'resolved', ['charge']],
    ] as const) {
      it(`finds and ${action} one`, async () => {
        assert.equal(REFUND.length, 4);
        // The shell carries only ORDER_ID from one block to the next.
        const variable = /REFUND_ID=\S+/.exec(
          await paste(`${MAKE_STUCK_REFUND}echo "REFUND_ID=$REFUND_ID"`),
        )?.[0];
        await until(async () => (await refund())?.needsAttention === true);

        const found = await paste(find);
        await paste(`${variable ?? ''}\n${block}`);
        await until(async () => (await refund())?.status === 'succeeded');

        assert.ok(found.includes((await refund())!.refundId));
        assert.match(await paste(check), new RegExp(`^ +refund: ${state}$`, 'm'));
        assert.deepEqual(await stack.payment.kinds(shell.orderId), ledger);
      });
    }

    async function refund(): Promise<RefundDocument | undefined> {
      const { json } = await stack.get(`/orders/${shell.orderId}/refunds`);
      return (json['refunds'] as RefundDocument[])[0];
    }
  });

  for (const [action, at, field] of [
    ['refunds', 0, 'amountRefunded'],
    ['resolves', 1, 'amountSettled'],
  ] as const) {
    it(`${action} the money that a cancelled order has kept`, async () => {
      assert.match(await paste(MAKE_MONEY_KEPT), /needs an operator +money-kept/);

      await paste(KEPT[at]!);

      const { json } = await stack.get(`/orders/${shell.orderId}`);
      assert.deepEqual([json['attention'], json[field]], [[], 4500]);
    });
  }

  it('finds that the payment service keeps every clause', async () => {
    const [check = '', ...more] = sectionOf('downstream.md', 'Check it');

    assert.deepEqual(more, []);
    assert.match(await paste(check), /^\d+ kept, 0 broken$/m);
  });

  const paste = (block: string): Promise<string> => shell.paste(NPX + block, { cwd: ROOT });

  async function untilStatus(orderId: string, status: string): Promise<void> {
    await until(async () => (await stack.get(`/orders/${orderId}`)).json['status'] === status);
  }
});

function read(document: string): string {
  return readFileSync(`${ROOT}/docs/${document}`, 'utf8');
}

/** The blocks of one section, which ends where the next one begins. */
function sectionOf(document: string, title: string): readonly string[] {
  const [, section = ''] = read(document).split(`\n## ${title}\n`);
  return blocksOf(section.split('\n## ')[0] ?? '');
}
