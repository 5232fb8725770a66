import assert from 'node:assert/strict';
import { clearFaults } from '../../support/heal.ts';
import { shortDeadlineClient, shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack, ServiceProbe } from '../../support/stack.ts';

const ORDER = { userId: 'u1', amount: 1_000 };
const SOLD_OUT = { ...ORDER, items: [{ sku: 'SOLD-OUT', quantity: 1 }] };

describe('guarantee: a call has one effect, even if its responses are lost', () => {
  let stack: RunningStack;
  /** An API with a short step deadline, for orders whose step must time out. */
  let shortDeadlineApi: Pick<RunningStack, 'post'>;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await shortTimeoutStack();
    shortDeadlineApi = await shortDeadlineClient(stack);
  });

  afterEach(() => clearFaults(stack));

  for (const operation of ['charge', 'reserve', 'refund', 'release'] as const) {
    for (const fault of ['error-before', 'drop-before', 'drop-after', 'delay-after'] as const) {
      it(`has one effect of ${operation} under ${fault}`, async () => {
        const service = serviceOf(operation);
        const isCompensation = operation === 'refund' || operation === 'release';
        await service.faults([{ operation, fault, times: 2, delayMs: 60_000 }]);
        // A release needs a reservation that succeeded but whose responses were lost until the
        // deadline.
        if (operation === 'release') {
          await service.faults([
            { operation: 'reserve', fault: 'drop-after' },
            { operation, fault, times: 2, delayMs: 60_000 },
          ]);
        }

        const api = operation === 'release' ? shortDeadlineApi : stack;
        const response = await api.post(operation === 'refund' ? SOLD_OUT : ORDER, {
          headers: { prefer: 'wait=60' },
        });

        const orderId = String(response.json['orderId']);
        assert.equal(
          response.status,
          { charge: 201, reserve: 201, refund: 422, release: 502 }[operation],
        );
        assert.deepEqual(
          await stack.payment.kinds(orderId),
          isCompensation ? ['charge', 'refund'] : ['charge'],
        );
        assert.deepEqual(
          await stack.inventory.kinds(orderId),
          {
            charge: ['reserve'],
            reserve: ['reserve'],
            refund: [],
            release: ['reserve', 'release'],
          }[operation],
        );
        const calls = (await service.calls(orderId)).filter((call) => call.operation === operation);
        assert.ok(calls.length >= 2, 'the call was repeated');
        assert.equal(new Set(calls.map(({ key }) => key)).size, 1);
      });
    }
  }

  for (const operation of ['charge', 'reserve'] as const) {
    it(`compensates an order whose ${operation} never succeeds, and marks the response as final`, async () => {
      await serviceOf(operation).faults([{ operation, fault: 'error-before' }]);

      const response = await shortDeadlineApi.post(ORDER, { headers: { prefer: 'wait=60' } });

      const slug = operation === 'charge' ? 'payment-unavailable' : 'inventory-unavailable';
      assert.equal(response.status, 502);
      assert.equal(response.json['type'], `/problems/${slug}`);
      assert.equal(response.json['final'], true);
      assert.equal(response.headers.get('retry-after'), null);
      const orderId = String(response.json['orderId']);
      assert.deepEqual(
        await stack.payment.kinds(orderId),
        operation === 'charge' ? ['void'] : ['charge', 'refund'],
      );
      assert.deepEqual(await stack.inventory.kinds(orderId), ['void']);
      const calls = [await stack.inventory.calls(orderId), await stack.payment.calls(orderId)];
      const compensations = calls.flat().filter(({ key }) => key.includes(':comp:'));
      compensations.sort((one, other) => one.at.localeCompare(other.at));
      assert.deepEqual(
        [...new Set(compensations.map((call) => call.operation))],
        ['release', 'refund'],
      );
    });

    it(`rejects a ${operation} that arrives after its compensation`, async () => {
      const service = serviceOf(operation);
      await service.faults([{ operation, fault: 'hold' }]);
      const response = await shortDeadlineApi.post(ORDER, { headers: { prefer: 'wait=60' } });
      const orderId = String(response.json['orderId']);
      assert.equal(response.status, 502);

      const released = await service.release();

      assert.ok(released >= 2, 'a call and its retry were held');
      const late = (await service.calls(orderId)).filter((call) => call.operation === operation);
      assert.deepEqual(
        new Set(late.map(({ status, effect }) => `${status} ${effect}`)),
        new Set(['409 false']),
      );
      assert.deepEqual(await service.kinds(orderId), ['void']);
      const document = await stack.get(`/orders/${orderId}`);
      assert.equal(document.json['status'], 'cancelled');
    });
  }

  function serviceOf(operation: 'charge' | 'refund' | 'reserve' | 'release'): ServiceProbe {
    return operation === 'charge' || operation === 'refund' ? stack.payment : stack.inventory;
  }
});
