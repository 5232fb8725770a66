/** Orders that wait in Temporal's task queue. */
import assert from 'node:assert/strict';
import { ORDER, SOLD_OUT } from '../../faults/orders.ts';
import { ended } from '../../support/money.ts';
import { place, resend } from '../../support/placed.ts';
import type { Placed } from '../../support/placed.ts';
import { ledgersOf } from './system.ts';
import type { System } from './system.ts';

const BODIES = [ORDER, ORDER, SOLD_OUT, ORDER, ORDER, SOLD_OUT, ORDER, ORDER];

/** The units that the backlog's orders hold at the end. */
export const BACKLOG_UNITS = BODIES.filter((body) => body === ORDER).length;

/** Call it while no worker runs. */
export const stageBacklog = (api: Pick<System, 'post'>): Promise<readonly Placed[]> =>
  Promise.all(BODIES.map((body) => place(api, body)));

export async function assertBacklogEnds(system: System, backlog: readonly Placed[]): Promise<void> {
  assert.equal(backlog.length, BODIES.length);
  for (const order of backlog) {
    const { orderId, body } = order;
    // Before the key is sent again: a repeated request would restart an order that the upgrade had lost.
    await ended(system, orderId);

    assert.deepEqual(
      [(await resend(system, order, 'wait=60')).status, await ledgersOf(system, orderId)],
      body === ORDER ? [201, ['charge', 'reserve']] : [422, ['charge', 'refund']],
    );
    // A service forgets its calls when it stops, so the charge came after the upgrade.
    assert.equal((await system.payment.calls(orderId))[0]?.operation, 'charge');
  }
}
