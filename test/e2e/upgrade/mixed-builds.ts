/** What must work while old and new processes run side by side. Each `System` is one API with its own services. */
import assert from 'node:assert/strict';
import { ORDER, SOLD_OUT } from '../../faults/orders.js';
import { ended } from '../../support/money.js';
import { resend, place } from '../../support/placed.js';
import { bytesOf, retried } from '../../support/wire.js';
import { PENDING, REJECTED_REFUND } from './scenarios.js';
import { actAsCustomer, compensationOf } from './staged-orders.js';
import { confirmedOrder, requestRefund } from './staged-refunds.js';
import { assertSettles, readCall, untilStuck } from './stuck-calls.js';
import type { Action, Call } from './stuck-calls.js';
import { addFaults } from './system.js';
import type { System } from './system.js';

/** Lets each API start orders, and repeats each key at all APIs at once. */
export async function assertOneOrderPerKey(apis: readonly System[]): Promise<void> {
  for (const starter of apis) {
    for (const [body, status, kinds] of [
      [ORDER, 201, ['charge']],
      [SOLD_OUT, 422, ['charge', 'refund']],
    ] as const) {
      const order = await place(starter, body);
      const responses = await Promise.all(
        apis.map((api) => retried(() => resend(api, order, 'wait=60'))),
      );

      for (const response of responses) {
        assert.deepEqual([response.status, response.json['orderId']], [status, order.orderId]);
        assert.deepEqual(bytesOf(response), bytesOf(responses[0]!));
      }
      assert.deepEqual(await starter.payment.kinds(order.orderId), kinds);
    }
  }
}

/** Retries and resolves a stuck order and a stuck refund through each API. All APIs must show the result. */
export async function assertOperatorActions(apis: readonly System[]): Promise<void> {
  const cases = apis.flatMap((api) =>
    (['retry', 'resolve'] as const).flatMap((action) =>
      [stuckOrder, stuckRefund].map((kind) => ({ api, action, kind })),
    ),
  );
  for (const { api, action, kind } of cases) await assertAction(apis, api, action, kind);
}

/** Something to get stuck. Its order exists before the call that fails, so that a fault can name it. */
type Kind = (api: System) => Promise<{
  readonly orderId: string;
  readonly begin: () => Promise<Call>;
  readonly assertEnds: (action: Action) => Promise<void>;
}>;

const stuckOrder: Kind = async (api) => {
  const { orderId } = await place(api, { ...SOLD_OUT, ...PENDING });
  return {
    orderId,
    begin: () => actAsCustomer(api, orderId, 'approve').then(() => compensationOf(orderId)),
    assertEnds: async (action) => {
      await ended(api, orderId);
      const { reason } = (await api.get(`/orders/${orderId}`)).json;
      assert.equal(reason, action === 'retry' ? 'out-of-stock' : 'resolved-by-operator');
    },
  };
};

const stuckRefund: Kind = async (api) => {
  const orderId = await confirmedOrder(api);
  const request = (prefer: string) => requestRefund(api, orderId, { amount: 300 }, prefer);
  return {
    orderId,
    begin: async () => ({
      path: (await request('respond-async')).headers.get('location')!,
      step: 'refund',
    }),
    assertEnds: async () => assert.equal((await request('wait=60')).status, 201),
  };
};

async function assertAction(
  apis: readonly System[],
  api: System,
  action: Action,
  kind: Kind,
): Promise<void> {
  const { orderId, begin, assertEnds } = await kind(api);
  const faults = [{ ...REJECTED_REFUND, orderId }];
  const removals = await Promise.all(apis.map(({ payment }) => addFaults(payment, faults)));
  const call = await begin();
  await untilStuck(api, call);
  for (const remove of removals) await remove();

  await assertSettles(api, call, action);

  await assertEnds(action);
  for (const reader of apis) {
    const { state, audit } = await readCall(reader, call);
    assert.deepEqual(
      [state, audit.map((entry) => entry.action)],
      [action === 'retry' ? 'done' : 'resolved', [action]],
    );
  }
  const kinds = action === 'retry' ? ['charge', 'refund'] : ['charge'];
  assert.deepEqual(await api.payment.kinds(orderId), kinds);
}
