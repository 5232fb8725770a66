import assert from 'node:assert/strict';
import type { FaultContext } from '../../../hammer/faults/fault.ts';
import { REFUND_FAULTS } from '../../../hammer/faults/refund-faults.ts';

const CONFIRMED = {
  planned: { isPlain: true, body: { amount: 900 } },
  final: { status: 201 },
  orderIds: new Set(['o1']),
};

describe("the hammer's refund faults", () => {
  it('asks for the outcome of an overtaken refund, so that overtime sees the rejection', async () => {
    const events: string[] = [];
    const note = (event: string): Promise<boolean> => Promise.resolve(events.push(event) > 0);
    const context = {
      product: {},
      markStart: () => Promise.resolve(),
      payment: {
        set: (faults: readonly unknown[]) => note(faults.length > 0 ? 'fail calls' : 'heal'),
        calls: () => Promise.resolve([{ orderId: 'o1', operation: 'refund' }]),
        release: () => Promise.resolve(0),
      },
      clients: {
        orders: [CONFIRMED],
        refunds: {
          keys: new Map(),
          newKey: () => ({ orderId: 'o1', refundId: 'r1', order: CONFIRMED.planned }),
          refundOutside: (orderId: string, amount: number) =>
            note(`refund ${amount} of ${orderId}`),
          replay: ({ refundId }: { refundId: string }) => note(`ask for ${refundId}`),
        },
      },
    };
    const overtake = REFUND_FAULTS.payment.find(({ name }) => name === 'overtake:refund');

    await overtake?.cause(context as unknown as FaultContext);

    assert.deepEqual(events.slice(0, 4), ['fail calls', 'refund 720 of o1', 'heal', 'ask for r1']);
  });
});
