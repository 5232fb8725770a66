/** One order of $30.00 at a time, with the calls that tests of stuck money make as its shop, its operator and the provider. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { OrderDocument, RefundDocument } from '../../src/orders/documents.ts';
import { command } from '../cli/command.ts';
import type { RunningStack } from './stack.ts';
import { until } from './until.ts';

export const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
export const REJECTS = { fault: 'error-before', status: 422 };
export const IS_DOWN = { fault: 'error-before', status: 503 };

export type StuckOrder = Awaited<ReturnType<typeof placeWithFault>>;

/** Places the order, and waits until it is confirmed or stuck. @param fault that of its refunds. */
export async function placeWithFault(
  stack: RunningStack,
  body: object = {},
  fault: object = REJECTS,
  api: Pick<RunningStack, 'post'> = stack,
) {
  await stack.payment.faults([{ operation: 'refund', ...fault }]);
  const { json } = await api.post(
    { userId: 'u1', amount: 3_000, currency: 'USD', ...body },
    { headers: { prefer: 'respond-async' } },
  );
  const orderId = String(json['orderId']);
  const path = `/orders/${orderId}`;
  const read = async () => (await stack.get(path)).json as unknown as OrderDocument;
  const cli = (...args: string[]) => command({ DATA_DIR: stack.env['DATA_DIR'] }, args);
  await until(async () => !['processing', 'compensating'].includes((await read()).status));

  const actOn =
    (base: string, fields: object) =>
    async (action: string, more: object = {}, status = 202) => {
      const response = await stack.send(`${base}/${action}`, {
        token: 'ops-token',
        body: { why: 'by hand', ...fields, ...more },
      });
      assert.equal(response.status, status, response.text);
      return response.json;
    };

  return {
    orderId,
    read,
    cli,
    act: actOn(`${path}/undo`, { step: 'payment' }),
    untilDue: (amount: number) =>
      until(async () => (await read()).steps[0]?.hold?.amountDue === amount),
    statusText: async () => (await cli('status', orderId, '--operator')).out,
    refunds: async () => (await stack.get(`${path}/refunds`)).json['refunds'] as RefundDocument[],

    atProvider: (what: string, fields: object) =>
      stack.payment.json(`/demo/orders/${orderId}/${what}`, {
        method: 'POST',
        body: JSON.stringify(fields),
      }),

    /** The amount of each refund that the provider has made. */
    paid: async () =>
      (await stack.payment.ledger(orderId))
        .filter(({ kind }) => kind === 'refund')
        .map(({ amount }) => amount),

    /** `explain` and `audit` find nothing. */
    async assertAgreed(): Promise<void> {
      const explained = await cli('explain', orderId);
      assert.equal(explained.exitCode, 0, explained.out);
      const { out } = await cli('audit', '--from', (await read()).createdAt);
      assert.match(out, /Orders: [1-9]/);
      assert.doesNotMatch(out, new RegExp(orderId));
    },

    /** Waits for the outcome. */
    async refund(body: object, status = 201) {
      const headers = { 'idempotency-key': randomUUID() };
      const response = await stack.send(`${path}/refunds`, { body, headers });
      assert.equal(response.status, status, response.text);
      return response.json;
    },

    acknowledge: (status = 200) => actOn(path, {})('acknowledge', {}, status),

    async stickRefund(amount = 1_000, fields: object = {}) {
      const headers = { 'idempotency-key': randomUUID(), prefer: 'respond-async' };
      const refundId = String(
        (await stack.send(`${path}/refunds`, { body: { amount, ...fields }, headers })).json[
          'refundId'
        ],
      );
      const base = `${path}/refunds/${refundId}`;
      const readRefund = async () => (await stack.get(base)).json as unknown as RefundDocument;
      await until(async () => (await readRefund()).needsAttention);
      return {
        refundId,
        key: headers['idempotency-key'],
        read: readRefund,
        act: actOn(base, {}),
        until: (status: string) => until(async () => (await readRefund()).status === status),
        untilDue: (due: number) =>
          until(async () => (await readRefund()).steps[0]?.hold?.amountDue === due),
        untilError: (says: RegExp) =>
          until(async () => says.test((await readRefund()).steps[0]?.lastError ?? '')),
      };
    },
  };
}
