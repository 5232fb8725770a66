/** The fields that each button of a card sends, besides `why` and `who`. */
import { areSameUnits } from '../../domain/items.ts';
import type { OrderDocument } from '../documents.ts';
import type { Call } from './calls.ts';

/** For an action that takes a held call from its operator. */
export const liftField = ({ step }: Call): { readonly liftHold?: true } =>
  step.hold ? { liftHold: true } : {};

export const retryFields = (call: Call): object => ({
  step: call.step.name,
  ...liftField(call),
  inAdditionTo: call.debt?.stop?.refunds,
});

/** @param isInAddition whether the refunds that stop the call are other money, here and below. */
export const amountDueOf = ({ debt }: Call, isInAddition: boolean): number | undefined =>
  isInAddition ? debt?.stop?.amountDue : debt?.amountDue;

export const resolveFields = (call: Call, paidOutside: boolean, isInAddition: boolean): object => ({
  step: call.step.name,
  inAdditionTo: isInAddition ? call.debt?.stop?.refunds : undefined,
  ...(paidOutside && { paidOutside, amount: amountDueOf(call, isInAddition), ...liftField(call) }),
});

export function decideFields(about: readonly string[], hasPaid: (id: string) => boolean): object {
  return { paidBy: about.filter(hasPaid), inAdditionTo: about.filter((id) => !hasPaid(id)) };
}

type Items = OrderDocument['items'];

/**
 * Without `items`, the API would also restock units that have come free since the user chose. All units of the order
 * need no list, and so work without the capability `returns`.
 */
export const restockFields = (
  order: OrderDocument,
  chosen: Items | undefined,
): { readonly restock: boolean; readonly items?: Items } => ({
  restock: chosen !== undefined,
  ...(chosen && !areSameUnits(chosen, order.items) && { items: chosen }),
});
