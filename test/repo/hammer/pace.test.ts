import assert from 'node:assert/strict';
import type { ClientOrder } from '../../../hammer/clients.ts';
import { holdBack } from '../../../hammer/pace.ts';

const OPEN = { planned: {} } as ClientOrder;
const ENDED = { planned: {}, final: { status: 201 } } as ClientOrder;
const PENDING = { planned: { customer: { result: 'abandon' } } } as ClientOrder;

const times = (count: number, order: ClientOrder): ClientOrder[] =>
  Array.from({ length: count }, () => order);

describe("the hammer's next order", () => {
  it('waits until fewer than 8 are open', async () => {
    const openCounts = [10, 9, 8, 7, 6];

    const heldMs = await holdBack(() => times(openCounts.shift() ?? 0, OPEN), Infinity);

    assert.deepEqual(openCounts, [6]);
    assert.ok(heldMs > 0);
  });

  it('does not wait for pending payments, or for orders that have ended', async () => {
    const playing = [...times(7, OPEN), ...times(20, PENDING), ...times(20, ENDED)];

    assert.equal(await holdBack(() => playing), 0);
  });

  it('is sent in the end, even if no open order ends', async () => {
    assert.ok((await holdBack(() => times(8, OPEN), 1)) > 0);
  });
});
