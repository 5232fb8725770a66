/** The calls and assertions that the checks of a payment service's capabilities share. */
import assert from 'node:assert/strict';
import { outcomeOf, rejectionOf } from '../../platform/downstream/meaning.ts';
import type { Body, ServiceResponse } from '../../platform/downstream/response.ts';
import type { Contract } from './contract.ts';
import { NO_LEDGER, textOf } from './run-checks.ts';
import { assertConsistent } from './service.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';

export type Calls = ReturnType<typeof paymentCalls>;

export function paymentCalls(service: ServiceUnderCheck, contract: Contract) {
  const { step, pendingMethod = 'pm_requires_action' } = contract;
  const pathOf = ({ key }: TestOrder): string => `/charges/${encodeURIComponent(key)}`;
  const post = (path: string, key: string, body: Body) =>
    service.call({ method: 'POST', path, key, body });
  const refundKeyOf = ({ orderId }: TestOrder, index = 0): string => `${orderId}:${index}:refund`;
  return {
    refundKeyOf,
    amount: Number(step.body['amount']),
    async charge(order: TestOrder): Promise<void> {
      const response = await service.step(order);
      assert.ok(response.isApplied, textOf(response));
    },
    chargeDeclined: (order: TestOrder) => service.step(order, step.rejectedBodies[0]),
    chargePending({ key, orderId }: TestOrder) {
      const body = { orderId, ...step.body, paymentMethod: pendingMethod };
      return service.callAllowingPending({ method: 'POST', path: step.path, key, body });
    },
    authorize: ({ key, orderId }: TestOrder) =>
      post('/authorizations', key, { orderId, ...step.body, ...step.extraFields }),
    /** @param index chooses the idempotency key, here and in `refund`. */
    capture: (order: TestOrder, index = 0) =>
      post(`${pathOf(order)}/capture`, `${order.orderId}:cap:${index}`, { orderId: order.orderId }),
    refund(order: TestOrder, amount: number, index = 0) {
      const { orderId } = order;
      return post(`${pathOf(order)}/refunds`, refundKeyOf(order, index), { orderId, amount });
    },
    /** The body may hold a secret, so no message repeats it. */
    async read(order: TestOrder): Promise<Body> {
      const response = await service.call({ method: 'GET', path: pathOf(order) });
      assert.equal(response.status, 200, `GET /charges/{chargeKey} returned ${response.status}`);
      return response.body ?? {};
    },
    /** @param expected such as `charge 1000`, in any order. A `void` moves nothing, and is ignored. */
    async requireEntries({ orderId }: TestOrder, expected: readonly string[]) {
      const entries = await service.effects(orderId);
      if (entries === undefined) return NO_LEDGER;
      const found = entries
        .map((entry) => Object(entry) as Body)
        .filter(({ kind }) => kind !== 'void')
        .map(({ kind, amount }) => `${String(kind)} ${Math.abs(Number(amount))}`);
      const message = `the ledger has [${found.join(', ')}] instead of [${expected.join(', ')}]`;
      assert.deepEqual(found.toSorted(), expected.toSorted(), message);
      return undefined;
    },
  };
}

/** @param path the end of the call's path, which decides the states that are a success. */
export function assertFields(
  response: ServiceResponse,
  status: number,
  fields: Body,
  path = '/charges',
): void {
  const message = `expected ${status} with ${JSON.stringify(fields)}, but ${textOf(response)}`;
  assert.equal(response.status, status, message);
  for (const [name, value] of Object.entries(fields)) {
    assert.equal(response.body?.[name], value, message);
  }
  if (status === 201) assertConsistent(response, { path });
}

export function assertOutcome(response: ServiceResponse, outcome: string): void {
  assert.equal(outcomeOf(response), outcome, `expected ${outcome}, but ${textOf(response)}`);
}

export function assertRejected(response: ServiceResponse, problem: string): void {
  assert.equal(rejectionOf(response), problem, `expected ${problem}, but ${textOf(response)}`);
}
