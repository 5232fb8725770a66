import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { openRecipes } from '../../support/after-checkout.ts';
import { createDatabase } from '../../support/postgres.ts';
import { startStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { placeWithFault } from '../../support/stuck-money.ts';
import type { StuckOrder } from '../../support/stuck-money.ts';
import { until } from '../../support/until.ts';

const units = (quantity: number) => [{ sku: 'DEFAULT', quantity }];
const ONE = { restock: true, items: units(1) };

// The other tests of debts have the capability "changes".
describe('a rejected return of one of three units, without the capability changes,', () => {
  let stack: RunningStack;
  let order: StuckOrder;
  let refundId: string;
  let toShip: () => Promise<unknown>;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    const capabilities = { PAYMENT_CAPABILITIES: 'pending,capture,refunds' };
    stack = await startStack({ ...capabilities, RECONCILE_INTERVAL_SECONDS: '1' });
    const { unitsOnEvent } = await openRecipes((await createDatabase('inventory')).pool);
    const shop = { orders: { get: () => order.read() } } as never;
    toShip = () => unitsOnEvent(shop, { data: order });
  });
  beforeEach(async () => {
    await place();
    refundId = await send({ amount: 1_000, ...ONE }, 'failed');
    await untilListed(['refund-owed']);
    assert.deepEqual(await toShip(), []);
  });

  it('shows in the CLI, and is restocked by the printed command', async () => {
    assert.match((await order.cli('ops', 'list-refunds')).out, new RegExp(`${refundId} +failed`));
    assert.match((await order.cli('doctor')).out, /refunds .* owes? a failed refund/);

    await runPrinted('To refund it');
    await end((await order.refunds())[1]!.refundId, 'succeeded');

    await assertEnd(1);
  });

  it('is restocked once by two partial replacements, of which one has the items', async () => {
    await send({ replaces: refundId, amount: 400, ...ONE });
    await send({ replaces: refundId });

    await assertEnd(1);
  });

  it('is not replaced while a repeat without replaces raises a question', async () => {
    const repeat = await send({ amount: 1_000, ...ONE });

    const { type } = await order.refund({ replaces: refundId }, 409);

    assert.equal(type, '/problems/refund-not-owed');
    assert.deepEqual((await order.read()).failedRefunds, [{ refundId, amountOwed: 1_000 }]);
    await act(`refunds/${refundId}/decide`, { paidBy: [repeat] });
    await assertEnd(1);
  });

  it('stays owed without a question beside a refund in addition', async () => {
    const other = `REF-${'0'.repeat(32)}`;
    const { detail } = await order.refund({ amount: 200, inAdditionTo: [other] }, 400);
    assert.match(String(detail), /inAdditionTo\/0 is not a failed refund/);

    const id = await send({ amount: 200, inAdditionTo: [refundId] });

    const { debts, moneyActions } = await order.read();
    assert.deepEqual(
      [debts?.map(({ next }) => next), moneyActions?.map(({ inAdditionTo }) => inAdditionTo)],
      [[{ do: 'pay', amount: 1_000, way: 'refund', checkFirst: [] }], [[id]]],
    );
  });

  it('keeps its unit beside a return of other money', async () => {
    await send({ amount: 1_000, ...ONE, inAdditionTo: [refundId] });
    assert.deepEqual(await toShip(), []);

    await runPrinted('To refund it');
    await end((await order.refunds())[2]!.refundId, 'succeeded');

    await assertEnd(2);
  });

  it('stays restocked if a restore gives its row a later time', async () => {
    await send({ replaces: refundId, amount: 1_000, ...ONE });

    const rebuild = 'update order_refunds set updated_at = now() where refund_id = $1';
    await stack.ordersPool.query(rebuild, [refundId]);

    await assertEnd(1);
  });

  it('stays in the list after a payment outside, until the printed command restocks it', async () => {
    await act(`refunds/${refundId}/resolve`, { paidOutside: true });
    await untilListed(['restock-due']);
    assert.deepEqual(await toShip(), []);
    assert.match(await order.statusText(), /You took on \$10.00/);

    const runAgain = await runPrinted('To restock them');
    await runAgain();

    await assertEnd(1);
  });

  it('is not restocked by a bare replacement, and ships after an acknowledgement', async () => {
    await send({ replaces: refundId });
    await untilListed(['restock-due']);
    assert.doesNotMatch(await order.statusText(), /Pay nothing/);

    await runPrinted('If they have shipped or are to ship');

    await assertEnd(0);
  });

  it('goes back to the order after a withdrawal, which also allows a redaction', async () => {
    const redact = () => stack.send(`/orders/${order.orderId}/redact`, { body: {} });
    assert.equal((await redact()).status, 409);

    await act(`refunds/${refundId}/withdraw`);

    await assertEnd(0);
    assert.equal((await redact()).status, 200);
  });

  it('differs from a failed refund without goods, which ships unless all money is owed', async () => {
    await place();
    const first = await send({ amount: 200 }, 'failed');
    assert.deepEqual(await toShip(), units(3));

    await send({ amount: 2_800, inAdditionTo: [first] }, 'failed');

    assert.deepEqual(await toShip(), []);
  });

  async function place(): Promise<void> {
    order = await placeWithFault(stack, { items: units(3), paymentMethod: 'pm_refund_pending' });
    await stack.payment.faults([]);
  }

  async function send(body: object, status = 'succeeded'): Promise<string> {
    const headers = { 'idempotency-key': randomUUID(), prefer: 'respond-async' };
    const sent = await stack.send(`/orders/${order.orderId}/refunds`, { body, headers });
    assert.equal(sent.status, 202, sent.text);
    const id = String(sent.json['refundId']);
    await end(id, status);
    return id;
  }

  async function end(id: string, status: string): Promise<void> {
    const read = async () => (await order.refunds()).find((one) => one.refundId === id)!;
    await until(async () => (await read()).steps[0]?.waitingSince !== undefined);
    await order.atProvider('refund-result', { status });
    await until(async () => (await read()).status === status);
  }

  /** Runs the command that `status` prints after these words. It does not wait for a refund. */
  async function runPrinted(lead: string): Promise<() => Promise<void>> {
    const { err } = await order.cli('status', order.orderId, '--operator');
    const [, line = ''] = new RegExp(`${lead}: npx order-saga (.*)`).exec(err) ?? assert.fail(err);
    const words = line.split(' ').map((word) => word.replace(/^['"]|['"]$/g, ''));
    const run = async (): Promise<void> => {
      const result = await order.cli(...words, ...(words[0] === 'refund' ? ['--wait', '0'] : []));
      assert.equal(result.exitCode, 0, result.err);
    };
    await run();
    return run;
  }

  async function act(path: string, fields: object = {}): Promise<void> {
    const request = { token: 'ops-token', body: { why: 'by hand', ...fields } };
    const { status, text } = await stack.send(`/orders/${order.orderId}/${path}`, request);
    assert.ok(status < 300, text);
  }

  async function untilListed(attention: readonly string[]): Promise<void> {
    assert.deepEqual((await order.read()).attention, attention);
    for (const path of ['/orders?attention=true', '/refunds/needing-attention'])
      await until(
        async () => (await stack.get(path)).text.includes(order.orderId) === attention.length > 0,
      );
  }

  async function assertEnd(returned: number): Promise<void> {
    await untilListed([]);
    await until(async () => (await order.refunds()).every(({ status }) => status !== 'pending'));
    const ledger = await stack.inventory.ledger(order.orderId);
    const releases = ledger.filter(({ kind }) => kind === 'release');
    assert.deepEqual([releases.length, await toShip()], [returned, units(3 - returned)]);
  }
});
