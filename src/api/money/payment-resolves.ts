/** What a resolve of an order's payment does. */
import type { Static } from 'typebox';
import { paymentStepOf, resolveOf } from '../../domain/payment-steps.ts';
import type { Resolver } from '../../money/operators/holds.ts';
import { debtIn } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import { API_PROBLEMS } from '../problems.ts';
import type { RouteContext } from '../routes/context.ts';
import { stateOf } from '../schemas/accepted-request.ts';
import type { AcceptedRequest } from '../schemas/accepted-request.ts';
import { holdForResolve, recallHistories } from './hold-rules.ts';
import type { CallRequest, MoneyResolve } from './hold-rules.ts';
import { amountPaidOutside } from './resolve-rules.ts';
import { requireStored, warningField } from './resolve-warnings.ts';

export const compensationRequest = (
  order: OrderRow,
  by: Resolver,
  liftHold: boolean,
): CallRequest => ({
  order,
  call: { orderId: order.id, sagaId: order.id },
  by,
  liftHold,
  notStuck: () => notStuck(order),
});

export const notStuck = ({ id: orderId }: SagaRow): Problem =>
  new Problem(API_PROBLEMS['undo-not-stuck'], { fields: { orderId } });

/** Resolves the payment's stuck compensation, or settles `money-kept`. */
export async function resolvePayment(
  context: RouteContext,
  request: CallRequest,
  resolve: MoneyResolve,
): Promise<Static<typeof AcceptedRequest>> {
  const { order } = request;
  const isKept = order.status === 'cancelled';
  await (isKept ? settleKept : resolveCompensation)(context, request, resolve);
  const after = (await context.mirror.store.read(order.id))?.order ?? order;
  const stored = resolveOf(paymentStepOf(after));
  if (!isKept) requireStored(request, resolve.paidOutside, stored, after.hold !== undefined);
  return { ...stateOf(order), ...warningField(debtIn(after), order.input.currency) };
}

async function resolveCompensation(
  context: RouteContext,
  request: CallRequest,
  resolve: MoneyResolve,
): Promise<void> {
  const { orders, payments } = context;
  const { order, by } = request;
  if (resolveOf(paymentStepOf(order))) {
    // A repeat tells the workflow again.
    if (await orders.signalOperator(order, 'resolve', { step: 'payment', ...by })) return;
    throw notStuck(order);
  }
  if (order.status === 'confirmed') throw notStuck(order);
  await recallHistories(orders, order);
  const isStale = resolve.paidOutside && (await payments.tryRead(order)).isStale;
  await holdForResolve(context, request, resolve, isStale);
}

/** A resolve covers only the money that the provider is known to have by now. */
async function settleKept(
  { payments, decisions }: RouteContext,
  { order, by }: CallRequest,
  { paidOutside, amount }: MoneyResolve,
): Promise<void> {
  const { isStale } = await payments.tryRead(order);
  await decisions.settleKept(order, by, { isStale, paidOutside }, (locked) => {
    const debt = debtIn(locked);
    if (debt?.state !== 'kept') throw notStuck(order);
    return amountPaidOutside(locked, debt, { amount, isTold: true, isStale });
  });
}
