/** What the operator of a resolve must know before they pay. */
import { isPaidOutside } from '../../domain/account/index.ts';
import type { Debt } from '../../domain/account/index.ts';
import { resolverInstructionOf, warningOf } from '../../domain/money-words/debt-words.ts';
import type { Intervention } from '../../saga/model/index.ts';
import { isOwn } from './hold-rules.ts';
import type { CallRequest } from './hold-rules.ts';

const HELD = 'The call is held, and the money does not count as refunded yet.';

/** @returns the field to add to a resolve's response. It has none if the operator pays in full, with nothing to check. */
export function warningField(
  debt: Debt | undefined,
  currency: string,
): { readonly warning?: string } {
  if (debt === undefined) return {};
  if (debt.next.do === 'taken-on' && warningOf(debt, currency) === undefined) return {};
  const instruction = resolverInstructionOf(debt, currency);
  return { warning: debt.state === 'held' ? `${HELD} ${instruction}` : instruction };
}

/**
 * A repeat of a resolve stores nothing, so it must not seem to have changed which way the money goes.
 *
 * @throws Problem unless the call has this resolve, or waits with its hold.
 */
export function requireStored(
  { by, notStuck }: CallRequest,
  paidOutside: boolean,
  resolve: Intervention | undefined,
  isHeld: boolean,
): void {
  const isStored = resolve
    ? isOwn(by, resolve) && isPaidOutside(resolve) === paidOutside
    : isHeld && !paidOutside;
  if (!isStored) throw notStuck();
}
