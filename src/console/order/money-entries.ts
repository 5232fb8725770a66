/** The timeline's entries for the movements of money, and for what operators have said about it. */
import type { OrderFacts } from '../../client/instructions.ts';
import { verbsOf } from '../../client/order.ts';
import type { MoneyAction, Movement, MovementKind } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import type { RefundDocument } from '../documents.ts';
import { actorOf } from './timeline-entry.ts';
import type { Entry, Tone } from './timeline-entry.ts';

export interface MoneyFacts extends OrderFacts {
  readonly movements: readonly Movement[];
}

const eventOf = ({ kind, callKey, refundId, providerId }: Movement): string | undefined =>
  kind === 'refund-failed' ? `failed ${providerId ?? refundId}` : callKey;

/** One refund at the provider may have paid several of the order's, so its failure is one event for all of them. */
export function failureEvent(
  { refundId, providerRefundId }: RefundDocument,
  movements: readonly Movement[],
): string {
  const own = movements.find((one) => one.kind === 'refund-failed' && one.refundId === refundId);
  return `failed ${own?.providerId ?? providerRefundId ?? refundId}`;
}

/** Names a refund by its ID and its whole amount, as in "$12.00 (re_3Nx)". One that resolves have used up has only a movement. */
export function refundWords(id: string, { order, refunds, movements }: MoneyFacts): string {
  const amount =
    refunds.find(({ refundId }) => refundId === id)?.amount ??
    refunds.find(({ providerRefundId }) => providerRefundId === id)?.providerAmount ??
    movements.find(({ providerId }) => providerId === id)?.amount;
  return amount === undefined ? id : `${formatMoney(Math.abs(amount), order.currency)} (${id})`;
}

/** Adds each movement to the entry of its call or its failure. Any other gets an entry of its own. */
export function withMovements(
  entries: readonly Entry[],
  movements: readonly Movement[],
  facts: OrderFacts,
): Entry[] {
  const all = entries.filter(
    ({ event }, index) =>
      event === undefined || entries.findIndex((one) => one.event === event) === index,
  );
  for (const movement of movements) {
    const own = ofMovement(movement, facts);
    const index = all.findIndex(({ event }) => event !== undefined && event === eventOf(movement));
    const same = all[index];
    // A charge that only its compensation has revealed has that one's time, and must come first.
    if (same === undefined) all.splice(movement.kind === 'charge' ? 1 : all.length, 0, own);
    else {
      all[index] = {
        ...own,
        ...same,
        facts: { ...same.facts, ...own.facts },
        details: { ...same.details, ...own.details },
      };
    }
  }
  return all;
}

const TITLES: Readonly<
  Record<MovementKind, (amount: string, movement: Movement) => readonly [string, Tone]>
> = {
  charge: (amount) => [`Charge of ${amount} made at the provider`, 'good'],
  refund: (amount, { origin }) => [
    `Refund of ${amount} ${origin === 'api' ? 'succeeded' : 'made at the provider'}`,
    'good',
  ],
  'refund-failed': (amount) => [`Refund of ${amount} failed`, 'bad'],
  dispute: (amount) => [`${amount} taken back by a dispute`, 'bad'],
  'dispute-returned': (amount) => [`${amount} of a dispute returned to the shop`, 'good'],
  outside: (amount) => [`${amount} paid outside the provider`, 'calm'],
};

function ofMovement(movement: Movement, facts: OrderFacts): Entry {
  const { at, kind, amount, providerId, refundId } = movement;
  const money = formatMoney(Math.abs(amount), facts.order.currency);
  const [title, tone] = TITLES[kind](money, movement);
  const details = { ...(refundId && { ID: refundId }), 'Provider ID': providerId };
  return {
    at,
    sortKey: Date.parse(at),
    title,
    tone,
    amount: `${amount > 0 ? '+' : '−'}${money}`,
    facts: { Pays: paidBy(movement, facts) },
    ...((refundId ?? providerId) && { details }),
  };
}

/** The debts that a movement has paid, such as "$10.00 of the refund REF-…". */
function paidBy(
  { kind, providerId, refundId }: Movement,
  { order }: OrderFacts,
): string | undefined {
  if (kind === 'outside') return refundId && `The refund ${refundId}`;
  if (kind !== 'refund') return undefined;
  const parts = (order.debts ?? [])
    .filter((debt) => debt.refundId !== refundId)
    .flatMap((debt) =>
      debt.paidBy
        .filter(({ id }) => id !== undefined && (id === providerId || id === refundId))
        .map(({ amount }) => {
          const what = debt.refundId ? `the refund ${debt.refundId}` : 'the payment';
          return `${formatMoney(amount, order.currency)} of ${what}`;
        }),
    );
  return parts.join(', ') || undefined;
}

const MONEY_ACTIONS: Readonly<Record<MoneyAction['action'], string>> = {
  hold: 'Operator placed a hold',
  lift: 'Operator lifted the hold',
  withdraw: 'Operator withdrew',
  decide: 'Operator decided',
  acknowledge: 'Operator left the goods with the order',
};

export function ofMoneyAction(one: MoneyAction, facts: MoneyFacts): Entry {
  const { action, amount, paidBy, inAdditionTo, causes } = one;
  const money = (minor: number): string => formatMoney(minor, facts.order.currency);
  return {
    at: one.at,
    title: causes
      ? 'Operator acknowledged that the customer may be paid twice'
      : `${MONEY_ACTIONS[action]}: ${subjectOf(one, facts)}`,
    tone: 'calm',
    facts: {
      ...actorOf(one, 'No token on record'),
      Reason: one.why,
      Withdrawn: amount === undefined ? undefined : money(amount),
      'Paid by': paidBy
        ?.map((part) => `${money(part.amount)} of ${refundWords(part.id, facts)}`)
        .join(', '),
      'Other money': inAdditionTo?.map((id) => refundWords(id, facts)).join(', '),
      'Too much': causes?.map((cause) => money(cause.amount)).join(', '),
    },
  };
}

/** The call that an action is about, such as "Refund of $10.00". */
function subjectOf({ refundId }: MoneyAction, { order, refunds }: OrderFacts): string {
  if (refundId === undefined) return verbsOf(order.steps, 'payment').compensate;
  const refund = refunds.find((one) => one.refundId === refundId);
  return refund ? `Refund of ${formatMoney(refund.amount, order.currency)}` : refundId;
}
