/** What a resolve of an order's payment does. */
import type { Static } from 'typebox';
import { paymentStepOf, resolveOf, termsFor } from '../../domain/account/index.ts';
import type { Resolver } from '../../orders/mirror/held-resolves.ts';
import type { MoneyCall } from '../../orders/store/held-calls.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import { API_PROBLEMS } from '../problems.ts';
import type { RouteContext } from '../routes/context.ts';
import { stateOf } from '../schemas/accepted-request.ts';
import type { AcceptedRequest } from '../schemas/accepted-request.ts';
import { heldProblem, isOwnHold, recallHistories, requireTakeover } from './hold-rules.ts';
import { isAsStored, refusePaidOutside, whyNotCompensation } from './resolve-rules.ts';
import { compensationWarning, heldWarning, warningField } from './resolve-warnings.ts';

type Accepted = Static<typeof AcceptedRequest>;

/** Resolves the payment's stuck compensation, or settles `money-kept`. */
export async function resolvePayment(
  context: RouteContext,
  stored: OrderRow,
  by: Resolver,
  { paidOutside, liftHold }: { readonly paidOutside: boolean; readonly liftHold: boolean },
): Promise<Accepted> {
  const { orders, payments, mirror, holds } = context;
  const isNew = resolveOf(paymentStepOf(stored)) === undefined;
  if (isNew && !paidOutside && !isFinal(stored.status))
    return holdCompensation(context, stored, by);

  // A resolve covers only the money that the provider is known to hold by now.
  const read = await payments.tryRead(stored);
  const { order, isStale } = read;
  const command = { ...by, terms: termsFor(order.payment, isStale, paidOutside) };
  if (order.status === 'cancelled') {
    if (!(await mirror.settle(order, command))) throw notStuck(order);
  } else {
    const isRepeat = resolveOf(paymentStepOf(order)) !== undefined;
    if (paidOutside && !isRepeat) refusePaidOutside(order, whyNotCompensation(read));
    const hold = isRepeat ? undefined : order.hold;
    if (hold) requireTakeover(hold, by, liftHold, () => notStuck(order));
    const isTaken = hold
      ? await holds.payOutside(order, compensationOf(order), by, isStale)
      : await orders.signalOperator(order, 'resolve', { step: 'payment', ...command });
    const after = await orders.options.store.read(order.tenant, order.id);
    if (!isTaken || !isAsStored(resolveOf(after && paymentStepOf(after)), paidOutside))
      throw notStuck(order);
  }
  return { ...stateOf(order), ...warningField(read, compensationWarning(order)) };
}

async function holdCompensation(
  { orders, payments, mirror, holds }: RouteContext,
  stored: OrderRow,
  by: Resolver,
): Promise<Accepted> {
  const reread = async (): Promise<OrderRow> =>
    (await mirror.store.read(stored.id))?.order ?? stored;
  await recallHistories(orders, stored);
  const before = await reread();
  const step = paymentStepOf(before);
  if (step?.compensationState !== 'stuck' || resolveOf(step)) throw notStuck(before);
  const call = compensationOf(before);
  const hold = await holds.hold(call, by);
  const read = await payments.readForHolds(before);
  if (!isOwnHold(by, hold)) throw heldProblem(notStuck(before), hold);

  const after = await reread();
  const resolve = resolveOf(paymentStepOf(after));
  if (resolve === undefined && after.hold)
    return { ...stateOf(before), warning: heldWarning(after) };
  if (resolve === undefined || !isOwnHold(by, resolve) || !isAsStored(resolve, false))
    throw notStuck(after);
  return { ...stateOf(before), ...warningField(read, compensationWarning(read.order)) };
}

export const compensationOf = ({ id }: OrderRow): MoneyCall => ({ orderId: id, sagaId: id });

export const notStuck = ({ id: orderId }: SagaRow): Problem =>
  new Problem(API_PROBLEMS['undo-not-stuck'], { fields: { orderId } });
