import assert from 'node:assert/strict';
import { MockActivityEnvironment } from '@temporalio/testing';
import { shopStepActivities } from '../../src/activities/checks-and-steps.ts';
import { postStep } from '../../src/activities/downstream.ts';
import { responseOf } from '../../src/orders/responses.ts';
import { detailsOf, shownDetailsOf } from '../../src/orders/steps.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { cancelledOutcome, pending } from '../../src/saga/model/index.ts';
import { startServer } from '../support/local-server.ts';
import { anOrder } from '../support/orders.ts';

describe('a step in the code of the workflow', () => {
  for (const reason of ['an-undeclared-reason', 'constructor']) {
    it(`ends its order with 422 after saga.reject('${reason}')`, () => {
      const { status, body } = responseOf(cancelledOutcome(reason), 'ORD-1', 'order-1', {});

      const { type, code } = JSON.parse(body) as Record<string, unknown>;
      assert.deepEqual([status, type, code], [422, '/problems/order-rejected', reason]);
    });
  }

  it('reports the fields of a response that it declares', async () => {
    const { url, close } = await startServer((_request, response) =>
      response.writeHead(201).end('{"score":0,"caseId":"c 1","other":1}'),
    );
    const { signal } = new AbortController();
    const attempt = { signal, retryDelayMs: () => undefined, detailFields: ['score', 'caseId'] };
    const call = { path: '/', key: 'k', body: {}, isDone: () => true };

    const result = await new MockActivityEnvironment()
      .run(() => postStep({ url, token: undefined }, attempt, call))
      .finally(close);

    assert.deepEqual(result, { score: 0, caseId: 'c 1' });
  });

  it('shows its details, which replace none of the payment', () => {
    const steps = [
      { name: 'payment', state: 'done', details: { paymentId: 'pi_1' } },
      { name: 'giftCard', state: 'done', details: { paymentId: 'gc_1', outcome: 'voided' } },
    ] as const;

    assert.deepEqual(detailsOf(steps), { paymentId: 'pi_1' });
    assert.deepEqual(steps.map(shownDetailsOf), [undefined, { paymentId: 'gc_1' }]);
  });
});

describe('a step of ORDER_STEPS', () => {
  async function resultOf(status: number, body: object): Promise<unknown> {
    const { url, close } = await startServer((_request, response) =>
      response.writeHead(status).end(JSON.stringify({ stepKey: 'k', ...body })),
    );
    const order = { input: anOrder(), userId: 'ada', reference: null, metadata: {}, steps: [] };
    const { shopServices } = parseConfig({ ORDER_STEPS: `review=${url}` });
    const { runCustomStep } = shopStepActivities(shopServices, () => Promise.resolve(order));
    const { signal } = new AbortController();
    const attempt = { signal, retryDelayMs: () => undefined, detailFields: ['details', 'code'] };
    return new MockActivityEnvironment()
      .run(() => runCustomStep({ key: 'k', orderId: 'ORD-1', name: 'review' }, attempt))
      .finally(close);
  }

  it('is not done after a 201 that says "pending"', () =>
    assert.rejects(resultOf(201, { status: 'pending' }), /does not confirm the call/));

  it('takes no code from a pending response', async () => {
    assert.deepEqual(await resultOf(202, { status: 'pending', code: 'queued' }), pending());
  });
});
