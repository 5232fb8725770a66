/**
 * Holds a call that an operator has resolved, until the provider shows its money. Only then is the workflow told.
 *
 * A resolve takes effect in two steps. Its terms are stored with its hold under the order's lock, so that no other resolve
 * counts the same money. Then the saga takes the resolve, and the hold is removed. Each review repeats that second step.
 * A resolve that is paid outside has its terms from the start. A withdrawal waits until the call is known not to have paid.
 */
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { dueOfResolve, termsFor, termsWith } from '../../domain/account/index.ts';
import type { Debt, Due, Hold } from '../../domain/account/index.ts';
import type { Orders } from '../../orders/bind-orders.ts';
import type { Refunds } from '../../orders/bind-refunds.ts';
import { refundIdOfCall, stepOfCall } from '../../orders/store/held-calls.ts';
import type { HeldCall, HeldCallStore, MoneyCall } from '../../orders/store/held-calls.ts';
import { addMoneyAction } from '../../orders/store/money-action-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { PaymentStore } from '../../orders/store/payments.ts';
import { withdrawnResult } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import type { RefundStore } from '../../orders/store/refunds.ts';
import { succeedsInTime } from '../../saga/internal/temporal.ts';
import { inTransaction } from '../../saga/postgres/index.ts';

interface HeldResolveDependencies {
  readonly pool: pg.Pool;
  readonly store: PaymentStore;
  readonly refundStore: RefundStore;
  readonly calls: HeldCallStore;
  readonly orders: Orders;
  readonly refunds: Refunds;
  readonly logger: FastifyBaseLogger;
}

export type Resolver = Pick<Hold, 'who' | 'operator' | 'why'>;

/** How a read of the payment has ended. After `never`, the provider cannot show the money, and the operator's word counts. */
export type ReadResult = 'fresh' | 'failed' | 'never';

/** A call as it is under its order's lock. */
export interface LockedCall {
  readonly order: OrderRow;
  readonly hold: Hold | undefined;
  /** Undefined unless the call is stuck, and no resolve of it has taken effect. */
  readonly debt: Debt | undefined;
  /** What a resolve would leave to pay. Undefined if `debt` is. */
  readonly dueOf: (isStale: boolean, inAdditionTo?: readonly string[]) => Due | undefined;
}

/** What an operator does about a call's hold. */
export type Placement =
  | { readonly keep: Hold }
  /** It takes the place of any hold. `lifts` puts on record that this was a colleague's. */
  | { readonly add: Omit<Hold, 'at'>; readonly lifts?: boolean };

export type HeldResolves = ReturnType<typeof createHeldResolves>;

export function createHeldResolves(dependencies: HeldResolveDependencies) {
  const { pool, store, refundStore, calls, orders, refunds, logger } = dependencies;

  return {
    ofOrder: calls.ofOrder,
    end,

    /**
     * Stores a hold under the order's lock, so that only one of two operators gets theirs.
     *
     * @param choose throws if the operator may not. Nothing is stored then.
     * @returns the call's hold.
     */
    place: (
      order: OrderRow,
      call: MoneyCall,
      choose: (locked: LockedCall) => Placement,
    ): Promise<Hold> =>
      underLock(order, async (tx, lockedOf) => {
        const locked = lockedOf(call);
        const placement = choose(locked);
        if ('keep' in placement) {
          await calls.replace(tx, call, placement.keep, placement.keep);
          return placement.keep;
        }
        const { add, lifts } = placement;
        const isLifted = locked.hold && (await calls.lift(tx, call, locked.hold));
        if (isLifted && lifts) await recordAction(tx, call, 'lift', add);
        logger.info({ ...call, operator: add.operator }, 'an operator holds a call');
        return calls.hold(tx, call, add);
      }),

    /** @returns false if the hold has taken effect, or is gone. */
    async lift(order: OrderRow, call: MoneyCall, hold: Hold, by: Resolver): Promise<boolean> {
      const isLifted = await underLock(order, async (tx) => {
        if (!(await calls.lift(tx, call, hold))) return false;
        await recordAction(tx, call, 'lift', by);
        return true;
      });
      if (isLifted) logger.info({ ...call, operator: by.operator }, 'an operator lifts a hold');
      return isLifted;
    },

    /**
     * Lets each resolve whose money has shown take effect, and stores what is due for the others.
     *
     * @param before the holds from before the read began. The read has missed nothing of a call that was not in flight then.
     * @returns false if a call was in flight, so that the read must be repeated.
     */
    async review(order: OrderRow, before: readonly HeldCall[], read: ReadResult): Promise<boolean> {
      if (before.length === 0) return true;
      let isDone = true;
      const ended: [MoneyCall, Hold][] = [];
      const withdrawn: [HeldCall, Hold, Debt][] = [];
      await underLock(order, async (tx, lockedOf) => {
        for (const call of before) {
          const { order: current, hold, debt, dueOf } = lockedOf(call);
          if (hold?.at !== call.heldAt) continue;
          const due = dueOf(read !== 'fresh');
          if (debt === undefined || due === undefined) ended.push([call, hold]);
          else if (hold.withdraws && debt.left > 0) {
            if (call.isInFlight) isDone = false;
            else if (read !== 'failed') withdrawn.push([call, hold, debt]);
          } else if (call.isInFlight && hold.amountDue === undefined && read !== 'never')
            isDone = false;
          else {
            const next = reviewed(hold, call, due, current, read);
            if ((await calls.replace(tx, call, hold, next)) && next.terms) ended.push([call, next]);
          }
        }
      });
      for (const [call, hold] of ended) await end(order, call, hold);
      for (const [call, hold, debt] of withdrawn)
        if (!(await withdraw(order, call, hold, debt, read))) isDone = false;
      return isDone;
    },
  };

  function underLock<Result>(
    known: OrderRow,
    work: (tx: pg.ClientBase, lockedOf: (call: MoneyCall) => LockedCall) => Promise<Result>,
  ): Promise<Result> {
    return inTransaction(pool, async (tx) => {
      await refundStore.lockOrder(tx, known.tenant, known.id);
      const { order, refunds: rows } = (await store.read(known.id, tx)) ?? {
        order: known,
        refunds: [],
      };
      const result = await work(tx, (call) => lockedCallOf(order, rows, call));
      // A hold takes dashboard refunds, and so changes `money-kept`. Lists must not wait for a read to show that.
      const after = order.status === 'cancelled' ? await store.read(known.id, tx) : undefined;
      if (after) await store.saveOwed(tx, after.order);
      return result;
    });
  }

  /** Gives the saga a resolve that has taken effect, and removes the hold. */
  async function end({ tenant }: OrderRow, call: MoneyCall, hold: Hold): Promise<void> {
    const { terms } = hold;
    const step = stepOfCall(call);
    const saga = step === 'payment' ? orders : refunds;
    if (terms) {
      const command = { step, ...resolverOf(hold), terms };
      await saga.signalOperator({ tenant, id: call.sagaId }, 'resolve', command);
    }
    await calls.remove(call, hold);
  }

  /**
   * The hold goes in the same transaction as the result comes. A lift in between would pay a withdrawn refund.
   *
   * @returns false if the call is in flight or has ended, or if the hold was lifted.
   */
  async function withdraw(
    { tenant }: OrderRow,
    call: HeldCall,
    hold: Hold,
    { amount }: Debt,
    read: ReadResult,
  ): Promise<boolean> {
    const { store: sagas } = refunds.options;
    const ref = { tenant, id: call.sagaId };
    const result = withdrawnResult(read === 'never' && call.isInDoubt);
    const isStored = await sagas.stuckCalls.settle(ref, 'refund', result, async (tx) => {
      if (!(await calls.lift(tx, call, hold))) return false;
      await recordAction(tx, call, 'withdraw', hold, { amount });
      return true;
    });
    if (!isStored) return false;
    const { orderId, sagaId } = call;
    logger.info({ orderId, sagaId, operator: hold.operator }, 'an operator withdraws a refund');
    // The reconciler makes up for a lost wake.
    const row = await sagas.read(tenant, sagaId);
    if (row) await succeedsInTime(refunds.releaseOtherRuns(row, ['refund'], ''));
    return true;
  }
}

function lockedCallOf(order: OrderRow, rows: readonly RefundRow[], call: MoneyCall): LockedCall {
  const refundId = refundIdOfCall(call);
  const { hold } = refundId === undefined ? order : (rows.find(({ id }) => id === refundId) ?? {});
  const debt = order.debts.find(
    (one) => one.refundId === refundId && (one.state === 'stuck' || one.state === 'held'),
  );
  const dueOf: LockedCall['dueOf'] = (isStale, inAdditionTo) =>
    debt && dueOfResolve(order.allocation, refundId, { isStale, inAdditionTo });
  return { order, hold, debt, dueOf };
}

const resolverOf = ({ who, operator, why }: Resolver): Resolver => ({
  who,
  ...(operator && { operator }),
  why,
});

function recordAction(
  tx: pg.ClientBase,
  call: MoneyCall,
  action: 'lift' | 'withdraw',
  by: Resolver,
  details: { readonly amount?: number } = {},
): Promise<void> {
  const refundId = refundIdOfCall(call);
  const about = { ...(refundId && { refundId }), ...details };
  return addMoneyAction(tx, call.orderId, { action, ...resolverOf(by), ...about });
}

/** A withdrawal comes here only if its own call has refunded. It waits while that is pending, and succeeds with it. */
function reviewed(
  hold: Hold,
  call: HeldCall,
  due: Due,
  { payment }: OrderRow,
  read: ReadResult,
): Hold {
  const { at, inAdditionTo, withdraws } = hold;
  const resolve = { ...resolverOf(hold), at, ...(inAdditionTo && { inAdditionTo }) };
  if (read === 'never' && !withdraws)
    return {
      ...resolve,
      terms: termsWith(termsFor(payment, true, false), undefined, inAdditionTo),
    };
  if (read !== 'failed' && due.isPaid)
    return { ...resolve, terms: termsWith(termsFor(payment, false, false), due, inAdditionTo) };
  if (withdraws) return hold;
  return {
    ...resolve,
    amountDue: due.amount,
    ...(call.isInDoubt && { outcomeUnknown: true }),
    ...(read === 'failed' && { paymentUnread: true }),
  };
}
