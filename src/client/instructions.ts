/** What an operator does after a resolve. The CLI and the console show the same sentence. For money, that is a debt's `next`. */
import type { Debt } from '../domain/account/index.ts';
import {
  instructionOf,
  resolverInstructionOf,
  sameTokenInstructionOf,
  WAIT,
} from '../domain/money-words/debt-words.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../orders/documents.ts';
import { shopNameOf } from './order.ts';

export interface OrderFacts {
  readonly order: OrderDocument;
  /** All of the order's refunds, oldest first. */
  readonly refunds: readonly RefundDocument[];
}

/** An operator: the name that they give, which defaults to that of their token, and that token's. */
export interface Reader {
  readonly who: string;
  readonly operator?: string;
  /** They have just sent the debt's resolve. */
  readonly hasResolved?: true;
}

export const isReader = ({ who, operator }: Reader, reader: Reader | undefined): boolean =>
  who === reader?.who && operator !== undefined && operator === reader.operator;

/** A debt that has ended is not shown, unless someone has to pay or to check. */
export const isShown = ({ state, next }: Debt): boolean =>
  state !== 'closed' || next.do !== 'nothing' || next.doubt !== undefined;

/** Tells the reader to pay what they have taken on, unless that money may have been too much since. */
export function instructionFor(
  debt: Debt,
  order: OrderDocument,
  reader: Reader | undefined,
): string {
  const { next } = debt;
  if (next.do !== 'taken-on' || !isReader(next, reader) || isOverpaidSince(order, next.at))
    return instructionOf(debt, order.currency);
  const isKnown = reader?.hasResolved ?? next.who !== next.operator;
  return (isKnown ? resolverInstructionOf : sameTokenInstructionOf)(debt, order.currency);
}

const isOverpaidSince = ({ overpaid, moneyActions = [] }: OrderDocument, since: string): boolean =>
  overpaid !== undefined ||
  moneyActions.some(({ causes, at }) => causes && Date.parse(at) > Date.parse(since));

const DONE = 'Do nothing: the service has done it.';

export const resolvesOf = ({
  interventions = [],
}: StepDocument): NonNullable<StepDocument['interventions']> =>
  interventions.filter(({ action }) => action === 'resolve');

/** Once a resolve is stored, the API rejects any other action on the step. */
export const hasResolve = (step: StepDocument): boolean => resolvesOf(step).length > 0;

export const debtOfPayment = ({ debts = [] }: OrderDocument): Debt | undefined =>
  debts.find(({ refundId }) => refundId === undefined);

/** @returns undefined unless the payment is a debt, or an operator has taken the compensation over. */
export function compensationInstruction(
  step: StepDocument,
  order: OrderDocument,
  reader?: Reader,
): string | undefined {
  if (step.name === 'payment') {
    const debt = debtOfPayment(order);
    return debt && isShown(debt) ? instructionFor(debt, order, reader) : undefined;
  }
  const state = step.compensationState;
  if (state !== 'resolved' && !hasResolve(step)) return undefined;
  if (state !== 'resolved' && state !== 'done') return WAIT;
  return state === 'done' ? DONE : reversalInstruction(step);
}

/** A compensation also runs for a step that has failed, or was never called. */
function reversalInstruction({ name, state, outcomeUnknown }: StepDocument): string {
  const [service, act] =
    name === 'inventory'
      ? ['the inventory', "put the order's items back in stock"]
      : [`the service of ${shopNameOf(name)}`, 'reverse it there'];
  if (state !== 'done')
    return `Check ${service} first: the step is not known to have taken effect. Only if it has, ${act}.`;
  if (outcomeUnknown) return checkService(service, act);
  return name === 'inventory'
    ? "Put the order's items back in stock now, unless someone already has."
    : `Reverse ${shopNameOf(name)} in its service now, unless someone already has.`;
}

/** The same for a step of a refund. It also has one if the step's result is lost. */
export function refundInstruction(
  step: StepDocument,
  { debt, currency }: RefundDocument,
): string | undefined {
  const { name, state } = step;
  if (name === 'refund')
    return debt && (debt.state !== 'open' || hasResolve(step))
      ? instructionOf(debt, currency)
      : undefined;
  const isOver = state === 'resolved' || state === 'unknown';
  if (!isOver && !hasResolve(step)) return undefined;
  if (!isOver && state !== 'done') return WAIT;
  if (state === 'done') return DONE;
  return state === 'unknown' || step.outcomeUnknown
    ? checkService('the inventory', 'put the returned items back in stock')
    : 'Put the returned items back in stock now, unless someone already has.';
}

const checkService = (service: string, act: string): string =>
  `Check ${service} first: a call may have taken effect. If none has once the service is healthy, ${act}.`;
