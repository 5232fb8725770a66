import assert from 'node:assert/strict';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { postStep } from '../../src/activities/downstream.ts';
import type { Charge } from '../../src/activities/payment.ts';
import type { Body } from '../../src/platform/downstream/response.ts';
import { pending } from '../../src/saga/model/index.ts';
import type { OrderSaga } from '../../src/workflows/order-saga.ts';
import { startServer } from '../support/local-server.ts';
import { startStandIn } from '../support/stand-in.ts';

function pickTaxId({ taxId }: Body) {
  if (typeof taxId !== 'string') throw new Error('it lacks "taxId"');
  return { taxId };
}

async function call(response: object, result: (body: Body) => object = pickTaxId) {
  const service = await startStandIn(() => response);
  const { signal } = new AbortController();
  const attempt = { signal, retryDelayMs: () => undefined, detailFields: ['rate'] };
  return new MockActivityEnvironment({}, { logger: new DefaultLogger('ERROR') }).run(() =>
    postStep(service, attempt, {
      path: '/taxes',
      key: 'k',
      body: {},
      isDone: () => true,
      rejections: { unregistered: 'Unregistered' },
      result,
    }),
  );
}

describe('a step with `result`', () => {
  it('returns the picked fields and its details, and no other field', async () => {
    const response = { taxId: 'tx 1', rate: 0, address: '1 Main St', paymentId: 'p', skus: ['A'] };

    assert.deepEqual(await call(response), { taxId: 'tx 1', rate: 0 });
  });

  it('has an unknown outcome if the response lacks a needed field', () =>
    assert.rejects(call({ rate: 19 }), {
      type: 'StepUnknown',
      nonRetryable: false,
      message: '/taxes returned 201 with a body that does not confirm the call: it lacks "taxId"',
    }));

  it('is not done with a list, whose value would be lost', () =>
    assert.rejects(
      call({}, () => ['tx 1']),
      /`result` must return an object with fields/,
    ));

  it('awaits an async function, and its error', async () => {
    const pickLater = (body: Body) => Promise.resolve(body).then(pickTaxId);

    assert.deepEqual(await call({ taxId: 'tx 1' }, pickLater), { taxId: 'tx 1' });
    await assert.rejects(call({}, pickLater), { type: 'StepUnknown', message: /lacks "taxId"/ });
  });

  it('is limited by a 429, also at a service that was built by hand', () =>
    assert.rejects(call({ status: 429 }), {
      type: 'StepLimited',
      nonRetryable: false,
      message: '/taxes returned 429 without a problem document of the service',
    }));

  it('needs no result for a rejection', () =>
    assert.rejects(call({ type: '/problems/unregistered', status: 422 }), {
      type: 'Unregistered',
    }));

  it('needs no result while it is pending', async () => {
    const { url, close } = await startServer((_request, response) =>
      response.writeHead(202).end('{"status":"pending"}'),
    );
    const attempt = { signal: new AbortController().signal, retryDelayMs: () => undefined };
    const step = { path: '/', key: 'k', body: {}, isDone: () => true, isPending: () => true };

    const result = await postStep({ url, token: undefined }, attempt, {
      ...step,
      result: pickTaxId,
    }).finally(close);

    assert.deepEqual(result, pending());
  });
});

/** `npm run check` tests these types. */
export async function useResults(saga: OrderSaga, charge: Charge) {
  const checks: object[] = await saga.step('check', (name) => ({ orderId: '', name }));
  const payment = await saga.step('payment', charge);
  const guarded: string | undefined = payment?.paymentId;
  // @ts-expect-error -- an open order may lack a step
  return [checks, guarded, payment.paymentId];
}
