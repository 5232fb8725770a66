import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ORDER, WAIT } from '../../faults/orders.js';
import { takeFaultsBack } from '../../support/heal.js';
import { ended, held } from '../../support/money.js';
import { hastyEntrance, impatientStack, startStack } from '../../support/stack.js';
import type { RunningStack, WireAnswer } from '../../support/stack.js';
import { until } from '../../support/until.js';
import { retried } from '../../support/wire.js';

/** Enough that their cancels, 60 ms apart, outlast the longest order. */
const ORDERS = 40;

describe('promise: a cancel may race any step', () => {
  let stack: RunningStack;

  before(async () => {
    stack = await impatientStack();
  });
  afterEach(() => takeFaultsBack(stack));

  it('keeps money, goods and answer together whenever the cancel comes', async () => {
    // Late answers stretch the orders out, so that cancels meet every part.
    const late = { fault: 'delay-after', delayMs: 100 };
    const later = { fault: 'delay-after', delayMs: 1_100, times: 20 };
    await stack.payment.faults([
      { operation: 'charge', ...later },
      { operation: 'charge', ...late },
    ]);
    await stack.inventory.faults([
      { operation: 'reserve', ...later },
      { operation: 'reserve', ...late },
    ]);
    const seen = new Set<string>();

    await Promise.all(
      Array.from({ length: ORDERS }, async (_, index) => {
        const options = { key: randomUUID(), headers: { prefer: 'respond-async' } };
        const accepted = await retried(() => stack.post(ORDER, options));
        const orderId = String(accepted.json['orderId']);
        await new Promise((resolve) => setTimeout(resolve, index * 60));
        await cancel(accepted);
        const status = await ended(stack, orderId);
        seen.add(status);
        const expected =
          status === 'confirmed'
            ? { money: 1_000, reservations: 1 }
            : { money: 0, reservations: 0 };
        assert.deepEqual(await held(stack, orderId), expected);
      }),
    );

    // The first comes early for certain, and one more too late for certain.
    await takeFaultsBack(stack);
    const confirmed = await stack.post(ORDER, { headers: { prefer: 'wait=60' } });
    await cancel(confirmed);
    seen.add(await ended(stack, String(confirmed.json['orderId'])));
    assert.deepEqual(seen, new Set(['confirmed', 'cancelled']));
  });

  /** As an operator would, past the API; a cancel that comes too late is no error. */
  async function cancel({ json }: WireAnswer): Promise<void> {
    const handle = stack.temporal.workflow.getHandle(String(json['sagaId']));
    await handle.cancel().catch((error: unknown) => {
      assert.match(String(error), /already completed|not found/i);
    });
  }
});

describe('promise: what a killed worker has called is undone, whatever comes of the order instead', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000);
    stack = await impatientStack();
  });
  afterEach(() => takeFaultsBack(stack));

  /** What happens between the death of the worker and the next look at the order. */
  const otherWays = {
    'is cancelled': async (orderId: string) => {
      await retried(() => stack.send(`/orders/${orderId}/cancel`));
    },
    'can not be charged any more': async (orderId: string) => {
      await stack.payment.faults([{ operation: 'charge', orderId, fault: 'error-before' }]);
    },
  };
  for (const [what, happen] of Object.entries(otherWays)) {
    it(`undoes the steps that a killed worker has made when the order ${what}`, async () => {
      // Both steps are made in one workflow task; what it has done is in no history when its worker dies.
      await stack.inventory.faults([
        { operation: 'reserve', fault: 'delay-after', delayMs: 60_000 },
      ]);
      const hasty = await hastyEntrance(stack);
      const accepted = await hasty.post(ORDER, { headers: { prefer: 'respond-async' } });
      const orderId = String(accepted.json['orderId']);
      await until(async () => (await stack.inventory.calls(orderId)).some(({ effect }) => effect));

      await stack.kill('worker');
      await happen(orderId);

      assert.equal(await ended(stack, orderId), 'cancelled');
      assert.deepEqual(await held(stack, orderId), { money: 0, reservations: 0 });
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge', 'refund']);
      assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve', 'release']);
    }).timeout(180_000);
  }
});

describe('promise: a kill may race any step', () => {
  it('keeps the goods and the money together while everything is killed in turn', async () => {
    const stack = await startStack({ SPLIT_ROLES: 'off' });
    const keys = Array.from({ length: 30 }, () => randomUUID());
    const placing = Promise.all(
      keys.map((key) => retried(() => stack.post(ORDER, { key, headers: WAIT }))),
    );

    for (const role of ['worker', 'payment', 'api', 'inventory', 'worker'] as const) {
      await stack.kill(role);
    }

    const answers = await placing;
    for (const { status, json } of answers) {
      assert.equal(status, 201);
      const orderId = String(json['orderId']);
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
      assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
    }
    assert.equal(new Set(answers.map(({ json }) => json['orderId'])).size, keys.length);
  }).timeout(180_000);
});
