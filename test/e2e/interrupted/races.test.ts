import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ORDER, WAIT } from '../../faults/orders.ts';
import { clearFaults } from '../../support/heal.ts';
import { ended, held } from '../../support/money.ts';
import { shortDeadlineClient, shortTimeoutStack, startStack } from '../../support/stack.ts';
import type { RunningStack, WireResponse } from '../../support/stack.ts';
import { until } from '../../support/until.ts';
import { retried } from '../../support/wire.ts';

/** Enough orders that their cancels, 60 ms apart, outlast the slowest order. */
const ORDERS = 40;

describe('guarantee: a cancel can race any step', () => {
  let stack: RunningStack;

  before(async () => {
    stack = await shortTimeoutStack();
  });
  afterEach(() => clearFaults(stack));

  it('keeps money, stock and status consistent whenever the cancel arrives', async () => {
    // Delayed responses slow the orders down, so that cancels hit every stage.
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

    // The first cancel above is always early enough. Add one that is always too late.
    await clearFaults(stack);
    const confirmed = await stack.post(ORDER, { headers: { prefer: 'wait=60' } });
    await cancel(confirmed);
    seen.add(await ended(stack, String(confirmed.json['orderId'])));
    assert.deepEqual(seen, new Set(['confirmed', 'cancelled']));
  });

  /**
   * Cancels directly in Temporal, as an operator would. A cancel that comes too late is not an
   * error.
   */
  async function cancel({ json }: WireResponse): Promise<void> {
    const handle = stack.temporal.workflow.getHandle(String(json['sagaId']));
    await handle.cancel().catch((error: unknown) => {
      assert.match(String(error), /already completed|not found/i);
    });
  }
});

describe('guarantee: the calls of a killed worker are compensated if the order then fails', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000);
    stack = await shortTimeoutStack();
  });
  afterEach(() => clearFaults(stack));

  /** What happens after the worker dies and before the order resumes. */
  const FAILURES = {
    'is cancelled': async (orderId: string) => {
      await retried(() => stack.send(`/orders/${orderId}/cancel`));
    },
    'can no longer be charged': async (orderId: string) => {
      await stack.payment.faults([{ operation: 'charge', orderId, fault: 'error-before' }]);
    },
  };
  for (const [what, happen] of Object.entries(FAILURES)) {
    it(`compensates the steps of a killed worker when the order ${what}`, async () => {
      // Both steps run in one workflow task, so the history has neither when the worker dies.
      await stack.inventory.faults([
        { operation: 'reserve', fault: 'delay-after', delayMs: 60_000 },
      ]);
      const shortDeadlineApi = await shortDeadlineClient(stack);
      const accepted = await shortDeadlineApi.post(ORDER, { headers: { prefer: 'respond-async' } });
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

describe('guarantee: a kill can race any step', () => {
  it('keeps money and stock consistent while each process is killed in turn', async () => {
    const stack = await startStack({ SPLIT_ROLES: 'off' });
    const keys = Array.from({ length: 30 }, () => randomUUID());
    const placing = Promise.all(
      keys.map((key) => retried(() => stack.post(ORDER, { key, headers: WAIT }))),
    );

    for (const role of ['worker', 'payment', 'api', 'inventory', 'worker'] as const) {
      await stack.kill(role);
    }

    const responses = await placing;
    for (const { status, json } of responses) {
      assert.equal(status, 201);
      const orderId = String(json['orderId']);
      assert.deepEqual(await stack.payment.kinds(orderId), ['charge']);
      assert.deepEqual(await stack.inventory.kinds(orderId), ['reserve']);
    }
    assert.equal(new Set(responses.map(({ json }) => json['orderId'])).size, keys.length);
  }).timeout(180_000);
});
