import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { NEWEST_LEVEL } from '../../../src/platform/postgres/upgrade-level.js';
import { SOLD_OUT } from '../../faults/orders.js';
import { heal } from '../../support/heal.js';
import { ended } from '../../support/money.js';
import { place } from '../../support/placed.js';
import { runProcess } from '../../support/process.js';
import { sharedStack } from '../../support/stack.js';
import type { RunningStack } from '../../support/stack.js';
import { BUILD_TIMEOUT_MS, LIBRARY_RELEASES, releasedBuild } from '../upgrade/released-build.js';
import { REJECTED_REFUND } from '../upgrade/scenarios.js';
import { compensationOf } from '../upgrade/staged-orders.js';
import { confirmedOrder, requestRefund } from '../upgrade/staged-refunds.js';
import { untilStuck } from '../upgrade/stuck-calls.js';

const SUBMIT = ['submit', '--user', 'released-cli', '--amount', '1000', '--wait', '60'];
const WHY = ['--who', 'ada', '--why', 'fixed'];

const idIn = (output: string, prefix = 'ORD'): string =>
  new RegExp(`${prefix}-[0-9a-f]{32}`).exec(output)?.[0] ?? assert.fail(output);

for (const release of LIBRARY_RELEASES) {
  describe(`the CLI of ${release.commit}, against the current stack,`, () => {
    let stack: RunningStack;
    let main: string;

    /** @returns what the command printed. */
    async function expect(exitCode: number, ...args: string[]): Promise<string> {
      const env = { DATA_DIR: stack.env['DATA_DIR'], PATH: process.env['PATH'] };
      const ran = await runProcess(process.execPath, [main, ...args], { env });
      assert.equal(ran.exitCode, exitCode, `${args.join(' ')}\n${ran.output}`);
      return ran.stdout;
    }

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      main = join(await releasedBuild(release), 'dist/cli/main.js');
      stack = await sharedStack();
    });
    afterEach(() => heal(stack));

    it('places, refunds, shows, lists and explains an order', async () => {
      const reference = randomUUID();
      const orderId = idIn(await expect(0, ...SUBMIT, '--reference', reference));
      const refund = await expect(0, 'refund', orderId, '--amount', '300', '--wait', '60');

      const [status, list, refunds, explained] = await Promise.all([
        expect(0, 'status', orderId),
        expect(0, 'list', '--reference', reference),
        expect(0, 'list-refunds', orderId),
        expect(0, 'explain', orderId),
      ]);

      assert.match(status, /confirmed/);
      assert.ok(list.includes(orderId), list);
      assert.ok(refunds.includes(idIn(refund, 'REF')), refunds);
      assert.match(explained, /1 order, 1 charge, 1 refund, 1 reservation, 0 releases/);
    });

    it('cancels and watches an order whose payment is pending', async () => {
      const submitted = await expect(6, ...SUBMIT, '--payment-method', 'pm_requires_action');
      const orderId = idIn(submitted);

      await expect(0, 'cancel', orderId);

      assert.match(await expect(1, 'watch', orderId), /cancelled/);
    });

    for (const [action, kinds] of [
      ['retry', ['charge', 'refund']],
      ['resolve', ['charge']],
    ] as const) {
      it(`finds a stuck order and a stuck refund, and can ${action} them`, async () => {
        await stack.payment.faults([REJECTED_REFUND]);
        const { orderId } = await place(stack, SOLD_OUT);
        const refunded = await confirmedOrder(stack);
        const refund = (prefer: string) => requestRefund(stack, refunded, { amount: 300 }, prefer);
        const accepted = await refund('respond-async');
        const refundId = String(accepted.json['refundId']);
        await untilStuck(stack, compensationOf(orderId));
        await untilStuck(stack, { path: accepted.headers.get('location')!, step: 'refund' });
        await heal(stack);
        const lists = await Promise.all([
          expect(0, 'list', '--operator'),
          expect(0, 'ops', 'list-refunds'),
        ]);
        assert.ok(lists[0].includes(orderId) && lists[1].includes(refundId), lists.join('\n'));

        await Promise.all([
          expect(0, 'ops', action, orderId, 'payment', ...WHY),
          expect(0, 'ops', `${action}-refund`, refunded, refundId, ...WHY),
        ]);

        assert.equal(await ended(stack, orderId), 'cancelled');
        assert.equal((await refund('wait=60')).status, 201);
        for (const id of [orderId, refunded])
          assert.deepEqual(await stack.payment.kinds(id), kinds);
        // Before level 3 it compares bytes, and does not know `skus`.
        const isMisread = action === 'retry' && release.level < 3;
        const [, explained] = await Promise.all([
          expect(3, 'ops', action, orderId, 'payment', ...WHY),
          expect(isMisread ? 5 : 0, 'explain', orderId),
        ]);
        const found =
          'CONTRADICTION: the stored response, 422, is not that of the order’s outcome, 422.';
        assert.deepEqual(explained.match(/CONTRADICTION.*/g), isMisread ? [found] : null);
      });
    }

    it('sets stock, passes doctor, and has nothing to upgrade', async () => {
      const [stock, doctor, upgrade] = await Promise.all([
        expect(0, 'stock', 'set', `SKU-${randomUUID()}`, '25'),
        expect(0, 'doctor'),
        expect(0, 'upgrade', '--json'),
      ]);

      assert.match(stock, /25 on hand/);
      // From 0.3.0, `doctor` warns of a level above its own.
      const isOutdated = release.level >= 4 && release.level < NEWEST_LEVEL;
      assert.match(
        doctor,
        isOutdated ? /warn +workflow version.*handles only/ : /ok +workflow version/,
      );
      assert.deepEqual(JSON.parse(upgrade), {
        workflowVersion: 2,
        ...(release.level >= 3 && { level: NEWEST_LEVEL }),
        isChanged: false,
      });
    });
  });
}
