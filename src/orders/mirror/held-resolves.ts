/**
 * Holds a call that an operator has resolved, until the provider shows its money. Only then is the workflow told.
 *
 * A resolve takes effect in two steps. Its terms are stored with its hold under the order's lock, so that no other resolve
 * counts the same money. Then the saga takes the resolve, and the hold is removed. Each review repeats that second step.
 */
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import {
  dueOfCompensation,
  duesOfRefunds,
  paymentStepOf,
  resolveOf,
  termsFor,
} from '../../domain/account/index.ts';
import type { Due, Hold, ResolveTerms } from '../../domain/account/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import type { Orders } from '../bind-orders.ts';
import type { Refunds } from '../bind-refunds.ts';
import { stepOfCall } from '../store/held-calls.ts';
import type { HeldCall, HeldCallStore, MoneyCall } from '../store/held-calls.ts';
import type { OrderRow } from '../store/order-rows.ts';
import type { PaymentStore } from '../store/payments.ts';
import { toOwnRefund } from '../store/refund-rows.ts';
import type { RefundStore } from '../store/refunds.ts';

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

/** A hold as it is under the order's lock. */
interface Locked {
  readonly hold: Hold;
  /** Undefined if the call is no longer stuck or has a resolve. */
  readonly due: Due | undefined;
}

export type HeldResolves = ReturnType<typeof createHeldResolves>;

export function createHeldResolves(dependencies: HeldResolveDependencies) {
  const { pool, store, refundStore, calls, orders, refunds, logger } = dependencies;

  return {
    ofOrder: calls.ofOrder,

    /** @returns the call's hold, which may be an earlier one. */
    async hold(call: MoneyCall, by: Resolver): Promise<Hold> {
      logger.info({ ...call, operator: by.operator }, 'an operator holds a call');
      return calls.hold(call, by);
    },

    async lift(call: MoneyCall, operator: string): Promise<boolean> {
      const isLifted = await calls.lift(call);
      if (isLifted) logger.info({ ...call, operator }, 'an operator lifts a hold');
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
      const ended = await underLock(order, async (tx, current, lockedOf) => {
        const holds: [MoneyCall, Hold][] = [];
        for (const call of before) {
          const { hold, due } = lockedOf(call, read !== 'fresh') ?? {};
          if (hold?.at !== call.heldAt) continue;
          if (due === undefined || hold.terms) holds.push([call, hold]);
          else if (call.isInFlight && hold.amountDue === undefined && read !== 'never')
            isDone = false;
          else {
            const next = reviewed(hold, call, due, current, read);
            if ((await calls.replace(tx, call, hold, next)) && next.terms) holds.push([call, next]);
          }
        }
        return holds;
      });
      for (const [call, hold] of ended) await end(order, call, hold);
      return isDone;
    },

    /**
     * Replaces a hold with a resolve whose operator pays what is due outside the provider.
     *
     * @returns false if the call has no hold that waits, or if nothing is due.
     */
    async payOutside(
      order: OrderRow,
      call: MoneyCall,
      by: Resolver,
      isStale: boolean,
    ): Promise<boolean> {
      const next = await underLock(order, async (tx, current, lockedOf) => {
        const { hold, due } = lockedOf(call, isStale) ?? {};
        if (hold === undefined || !due?.amount) return undefined;
        const terms = withPaidBy(termsFor(current.payment, isStale, true), due);
        const outside = { ...by, at: hold.at, terms };
        return (await calls.replace(tx, call, hold, outside)) ? outside : undefined;
      });
      return next !== undefined && end(order, call, next);
    },
  };

  function underLock<Result>(
    known: OrderRow,
    work: (
      tx: pg.ClientBase,
      order: OrderRow,
      lockedOf: (call: MoneyCall, isStale: boolean) => Locked | undefined,
    ) => Promise<Result>,
  ): Promise<Result> {
    return inTransaction(pool, async (tx) => {
      const rows = await refundStore.lockOfOrder(tx, known.tenant, known.id);
      const { order } = (await store.read(known.id, tx)) ?? { order: known };
      const dues = duesOfRefunds(order, rows.map(toOwnRefund), order.payment);
      return work(tx, order, ({ sagaId }, isStale) => {
        const { hold } = (sagaId === order.id ? order : rows.find(({ id }) => id === sagaId)) ?? {};
        if (sagaId !== order.id) return hold && { hold, due: dues.get(sagaId) };
        const step = paymentStepOf(order);
        const waits = step?.compensationState === 'stuck' && resolveOf(step) === undefined;
        return (
          hold && {
            hold,
            due: waits ? dueOfCompensation(order, order.payment, isStale) : undefined,
          }
        );
      });
    });
  }

  /** Gives the saga a resolve that has taken effect, and removes the hold. @returns whether the saga has taken it. */
  async function end({ tenant }: OrderRow, call: MoneyCall, hold: Hold): Promise<boolean> {
    const { who, operator, why, terms } = hold;
    const step = stepOfCall(call);
    const saga = step === 'payment' ? orders : refunds;
    const command = { step, who, why, ...(operator && { operator }), ...(terms && { terms }) };
    const isTaken =
      terms !== undefined &&
      (await saga.signalOperator({ tenant, id: call.sagaId }, 'resolve', command));
    await calls.remove(call, hold);
    return isTaken;
  }
}

function reviewed(
  hold: Hold,
  call: HeldCall,
  due: Due,
  { payment }: OrderRow,
  read: ReadResult,
): Hold {
  const { who, operator, why, at } = hold;
  const resolve = { who, ...(operator && { operator }), why, at };
  if (read === 'never') return { ...resolve, terms: termsFor(payment, true, false) };
  if (read === 'fresh' && due.isPaid)
    return { ...resolve, terms: withPaidBy(termsFor(payment, false, false), due) };
  return {
    ...resolve,
    amountDue: due.amount,
    ...(call.isInDoubt && { outcomeUnknown: true }),
    ...(read === 'failed' && { paymentUnread: true }),
  };
}

const withPaidBy = (terms: ResolveTerms, { amount, paidBy }: Due): ResolveTerms =>
  paidBy ? { ...terms, paidBy: { ...paidBy, outside: amount } } : terms;
