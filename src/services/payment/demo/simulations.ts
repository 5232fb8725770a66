/** Routes that stand in for a provider's dashboard, a bank and a cardholder. docs/demo.md describes them. */
import { randomBytes } from 'node:crypto';
import type pg from 'pg';
import { Type } from 'typebox';
import type { Static, TObject, TProperties } from 'typebox';
import { DISPUTE_STATUSES } from '../../../domain/dispute.ts';
import type { HttpApp } from '../../../platform/http/app.ts';
import { Problem } from '../../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../../platform/http/protocol-problems.ts';
import { closed, OrderId } from '../../schemas.ts';
import type { ServiceDeps } from '../../service-app.ts';
import { Amount } from '../payments.ts';
import type { Payments } from '../payments.ts';
import { PAYMENT_PROBLEMS } from '../problems.ts';
import { chargeKeyOfOrder } from './reads.ts';
import type { StoredCharge } from './reads.ts';
import { remainderOf, whyNotRefundable } from './refunds.ts';
import { endRefund, settlePending, storeDispute, storeRefund, withCharge } from './tables.ts';

const Code = Type.Optional(Type.String({ pattern: '^\\w{1,64}$' }));
const Result = Type.Enum(['succeeded', 'failed']);
const OrderParams = Type.Object({ orderId: OrderId }, closed);

export function addSimulationRoutes(
  app: HttpApp,
  { pool, notify }: ServiceDeps,
  ledger: Payments,
): void {
  /** Adds a route that changes an order's payment, notifies the API and returns the payment. */
  function add<Fields extends TProperties>(
    name: string,
    fields: Fields,
    act: (
      tx: pg.ClientBase,
      charge: StoredCharge,
      body: Static<TObject<Fields>>,
    ) => Promise<unknown>,
  ): void {
    const body: TObject = Type.Object({ ...fields, notify: Type.Optional(Type.Boolean()) }, closed);
    app.post(
      `/demo/orders/:orderId/${name}`,
      { schema: { params: OrderParams, body } },
      async (request) => {
        const { orderId } = request.params;
        const given = request.body as Static<TObject<Fields>> & { readonly notify?: boolean };
        const chargeKey = (await chargeKeyOfOrder(pool, orderId)) ?? '';
        await withCharge(pool, chargeKey, undefined, (tx, charge) => {
          if (charge === undefined) throw notFound(`The order ${orderId} has no payment.`);
          return act(tx, charge, given);
        });
        if (given.notify !== false) await notify?.(orderId);
        return ledger.read(chargeKey);
      },
    );
  }

  add('refunds', { amount: Type.Optional(Amount), pendingReason: Code }, (tx, charge, body) => {
    const { amount = Math.max(1, remainderOf(charge)), pendingReason = null } = body;
    const failureCode = whyNotRefundable(charge, amount);
    if (failureCode !== null) {
      const detail = `The payment cannot be refunded (${failureCode}).`;
      throw new Problem(PAYMENT_PROBLEMS['refund-failed'], { detail, fields: { failureCode } });
    }
    const id = `re_${randomBytes(12).toString('hex')}`;
    return storeRefund(
      tx,
      id,
      { ...charge, amount },
      { failureCode, pendingReason, isDashboardRefund: true },
    );
  });

  add('refund-result', { status: Result, id: Code, failureCode: Code }, (tx, charge, body) => {
    const { status, id, failureCode = 'expired_or_canceled_card' } = body;
    const canEnd = status === 'failed' ? ['pending', 'succeeded'] : ['pending'];
    const refund = charge.providerRefunds.findLast(
      (one) => canEnd.includes(one.status) && one.id === (id ?? one.id),
    );
    if (refund === undefined) {
      throw notFound(
        `The payment has no ${canEnd.join(' or ')} refund${id === undefined ? '' : ` ${id}`}.`,
      );
    }
    return endRefund(tx, charge.chargeKey, refund, status === 'failed' ? failureCode : null);
  });

  const status = Type.Optional(Type.Enum(DISPUTE_STATUSES));
  add('dispute', { status, amount: Type.Optional(Amount), reason: Code }, (tx, charge, body) => {
    const { amountCharged, chargeKey } = charge;
    if (amountCharged === 0)
      throw notFound(`The payment is ${charge.state}, so there is no charge to dispute.`);
    const dispute = {
      status: 'needs_response',
      amount: amountCharged,
      reason: 'fraudulent',
      ...charge.dispute,
      ...body,
    };
    if (dispute.amount <= amountCharged) return storeDispute(tx, chargeKey, dispute);
    const detail = `body/amount must not exceed the charge of ${amountCharged}.`;
    throw new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail });
  });

  add('payment-result', { status: Result }, async (tx, charge, body) => {
    if (charge.state !== 'pending')
      throw notFound(`The payment is ${charge.state}, and not pending.`);
    await settlePending(tx, charge, body.status === 'succeeded');
  });
}

const notFound = (detail: string): Problem =>
  new Problem(PROTOCOL_PROBLEMS['not-found'], { detail });
