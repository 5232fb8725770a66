import assert from 'node:assert/strict';
import { documentOfRow } from '../../src/orders/documents.ts';
import { createPaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import type { PaymentMirror } from '../../src/money/mirror/payment-mirror.ts';
import { createPaymentUpdates } from '../../src/money/mirror/payment-updates.ts';
import type { PaymentUpdateDependencies } from '../../src/money/mirror/payment-updates.ts';
import { createRefundStore } from '../../src/orders/store/refunds.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { LIMITS, NO_HOLDS, SILENT } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';

const UI = { namespace: 'default', temporalUiUrl: undefined };
const OPEN = { status: 'processing', decision: null };

/** A charge with the fields of the capability `changes`, and a dashboard refund. */
const withRefundOf = (amount: number) => ({
  version: 1,
  state: 'charged',
  amountCharged: 1_000,
  dispute: null,
  providerRefunds: [
    {
      id: 're_1',
      isCompensation: false,
      amount,
      status: 'succeeded',
      createdAt: new Date().toISOString(),
    },
  ],
});

describe('the reads of the payment of an order of ¥1,000', () => {
  let database: TestDatabase;
  let mirror: PaymentMirror;
  let payment: LocalServer;
  /** What the payment service returns for a charge. A `status` makes it an error. */
  let charge: { status?: number } & Record<string, unknown>;
  /** The reads that the service has got, and the signals that workflows have. */
  let calls: string[];

  const order = (columns?: object) => insertOrder(database.pool, 'demo', columns);
  const refund = (id: string, columns?: object) => insertRefund(database.pool, 'demo', id, columns);
  const rowOf = async (id: string) => (await mirror.store.read(id))!.order;
  const documentOf = async (id: string) => documentOfRow(UI, await rowOf(id));

  function updatesOf({ hasChanges = true, cancel = () => Promise.resolve(), holds = {} } = {}) {
    const saga = { wake: () => Promise.resolve(calls.push('wake')), cancel };
    return createPaymentUpdates({
      payment: { url: payment.url },
      orders: saga,
      refunds: saga,
      refundStore: createRefundStore(database.pool),
      mirror,
      holds: { ...NO_HOLDS, ...holds },
      hasChanges,
      servesCharges: true,
      logger: SILENT,
    } as unknown as PaymentUpdateDependencies);
  }

  before(async () => {
    database = await createDatabase('orders');
    mirror = createPaymentMirror(database.pool, LIMITS, UI, SILENT);
    payment = await startServer((_request, response) => {
      calls.push('read');
      response.writeHead(charge.status ?? 200).end(JSON.stringify(charge));
    });
  });
  beforeEach(() => {
    calls = [];
    charge = { state: 'charged' };
  });
  after(async () => {
    payment.close();
    await database.drop();
  });

  describe('if a service that claims "changes" returns a charge without those fields,', () => {
    let id: string;

    async function show(amount: number): Promise<void> {
      charge = withRefundOf(amount);
      await updatesOf().refresh(await rowOf(id), true);
      charge = { state: 'charged' };
    }

    beforeEach(async () => {
      id = await order();
      await refund(id);
    });

    it('keep the known refunds for the admission of a refund', async () => {
      await show(200);

      const { money } = await updatesOf().current(await rowOf(id));

      assert.deepEqual([money.amountRefunded, money.remainder], [200, 500]);
    });

    it('count as stale for a resolve', async () => {
      const read = await updatesOf().tryRead(await rowOf(id));

      assert.equal(read.isStale, true);
    });

    it('fail for the guard, which must not take that for no refunds', async () => {
      await assert.rejects(updatesOf().fresh(await rowOf(id)), /lacks the fields/);
    });
  });

  it('are repeated by a worker if one for a held call fails after a notification', async () => {
    const id = await order();
    charge = { status: 503 };
    const holds = { ofOrder: () => Promise.resolve([{}]) };

    await updatesOf({ holds }).refresh(await rowOf(id), true);

    const reads = await database.pool.query('select from payment_reads where order_id = $1', [id]);
    assert.equal(reads.rowCount, 1);
  });

  it('are not needed to reject the refund of an open order', async () => {
    const row = await rowOf(await order(OPEN));

    assert.deepEqual([await updatesOf().current(row), calls], [row, []]);
  });

  it('cancel an open order whose money is gone, also while Temporal is down', async () => {
    const id = await order(OPEN);
    charge = withRefundOf(1_000);
    const updates = updatesOf({ cancel: () => Promise.reject(new Error('down')) });

    assert.equal(await updates.refresh(await rowOf(id), true), true);

    assert.equal((await rowOf(id)).cancelledBy.cause, 'payment-refunded');
  });

  for (const [reported, amountCaptured] of [
    [{ amountCharged: 600, currency: 'JPY' }, 600],
    [{ amountCharged: 0, currency: 'JPY' }, undefined],
    [{ amountCharged: 600, currency: 'yen' }, undefined],
  ] as const) {
    it(`show ${amountCaptured ?? 'nothing'} as captured after a failure with ${JSON.stringify(reported)}`, async () => {
      const id = await order(OPEN);
      charge = { status: 503, failureCode: 'payment_unreadable', ...reported };

      const read = await updatesOf().tryRead(await rowOf(id));

      assert.equal(documentOfRow(UI, read.order).amountCaptured, amountCaptured);
      assert.equal((await documentOf(id)).amountCaptured, amountCaptured);
    });
  }

  describe('after a notification from a service without "changes"', () => {
    const notify = async (id: string) =>
      updatesOf({ hasChanges: false }).refresh(await rowOf(id), true);

    /** Adds a refund of 300 that the service reports as failed. */
    async function addFailedRefund(id: string, columns: object, step: object): Promise<void> {
      const refundId = id.replace('ORD', 'REF');
      const key = `${refundId}:refund`;
      const steps = [
        { name: 'refund', key, ...step },
        { name: 'restock', key: `${refundId}:restock`, state: 'done' },
      ];
      await refund(id, { refund_id: refundId, steps, ...columns });
      charge = { state: 'charged', refunds: [{ refundKey: key, status: 'failed' }] };
    }
    const ENDED = { status: 'confirmed', decision: 'keep' };

    it('are left to the workflow of an open order', async () => {
      assert.deepEqual([await notify(await order(OPEN)), calls], [true, ['wake']]);
    });

    for (const [columns, state, isHandled] of [
      [{}, 'stuck', false],
      [ENDED, 'unknown', true],
    ] as const) {
      it(`${isHandled ? 'end' : 'are repeated'} for a failed refund that is ${state}, whatever its restock has done`, async () => {
        const id = await order();
        await addFailedRefund(id, columns, { state });

        assert.equal(await notify(id), isHandled);

        assert.equal((await rowOf(id)).money.remainder, 700);
      });
    }

    for (const [what, terms, remainder] of [
      ['follows its call', { view: null }, 1_000],
      ['is paid outside whatever its call has done', { view: null, paidOutside: true }, 700],
      ['has no terms', undefined, 700],
    ] as const) {
      it(`${remainder === 700 ? 'keep' : 'free'} the amount of a failed refund whose resolve ${what}`, async () => {
        const id = await order();
        const at = new Date().toISOString();
        const interventions = [{ action: 'resolve', who: 'ada', why: 'stuck', at, terms }];
        await addFailedRefund(id, ENDED, { state: 'resolved', interventions });

        assert.equal(await notify(id), true);

        assert.equal((await rowOf(id)).money.remainder, remainder);
      });
    }
  });
});
