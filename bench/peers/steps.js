/** The service calls of an order, with the same services and idempotency keys as ours. */
import { request } from 'undici';
import { stepKeys } from '../../dist/saga/model/index.js';
import { orderSaga } from '../../dist/workflows/order-saga.js';

/** A service's rejection, which must not be retried. */
export class Rejected extends Error {
  constructor(reason) {
    super(reason);
    this.name = 'Rejected';
    this.reason = reason;
  }
}

/** A service's 429. */
export class Limited extends Error {
  constructor(retryAfterSeconds) {
    super('The service is at its limit');
    this.retryAfterSeconds = retryAfterSeconds;
  }
}

export const CONFIRMED = { answerVersion: 1, status: 'confirmed' };
export const cancelled = (reason) => ({ answerVersion: 1, status: 'cancelled', reason });

export function createSteps({ paymentUrl, inventoryUrl, paymentToken }) {
  const pay = (path, key, body) =>
    post(
      `${paymentUrl}${path}`,
      key,
      body,
      paymentToken && { authorization: `Bearer ${paymentToken}` },
    );
  return {
    charge: ({ orderId, amount, currency, paymentMethod }) =>
      pay('/charges', stepKeys(orderSaga, orderId, 'payment').key, {
        orderId,
        amount,
        currency,
        paymentMethod,
      }),
    refund: ({ orderId }) => {
      const { key, compensationKey } = stepKeys(orderSaga, orderId, 'payment');
      return pay('/refunds', compensationKey, { orderId, chargeKey: key });
    },
    reserve: ({ orderId, items }) =>
      post(`${inventoryUrl}/reservations`, stepKeys(orderSaga, orderId, 'inventory').key, {
        orderId,
        items,
      }),
  };
}

/** The same as our timeout per attempt. */
const TIMEOUT_MS = 10_000;

async function post(url, key, body, headers) {
  const response = await request(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': key, ...headers },
    body: JSON.stringify(body),
    headersTimeout: TIMEOUT_MS,
    bodyTimeout: TIMEOUT_MS,
  });
  const document = await response.body.json();
  const { statusCode: status } = response;
  if (status >= 200 && status < 300) return;
  const reason = String(document.type).replace('/problems/', '');
  if (status === 402 || status === 422) throw new Rejected(reason);
  if (status === 429) throw new Limited(Number(response.headers['retry-after']));
  throw new Error(`${url} returned ${status} ${reason}`);
}
