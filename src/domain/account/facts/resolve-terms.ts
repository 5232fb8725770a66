import type { Intervention } from '../../../saga/model/index.ts';
import type { PaymentView } from '../../payment-contract.ts';
import type { Part } from './money-actions.ts';

/** What a resolve of money records. Some stored resolves have none, and a guess could move money. */
export interface ResolveTerms {
  /** The payment as it was last read. Null if it never was, or had only its charge. */
  readonly view: PaymentView | null;
  /** The payment could not be read at the resolve, so the view may lack a refund or a dispute. */
  readonly isStale?: true;
  /** The operator returns the money outside the provider. */
  readonly paidOutside?: true;
  /**
   * True if the operator pays only if the stuck call turns out to have made no refund. It comes with `paidOutside`,
   * but some stored resolves lack it.
   */
  readonly followsCall?: true;
  /** What has paid a refund whose resolve was held. */
  readonly paidBy?: PaidBy;
  /** The dashboard refunds that the operator has declared to be other money. */
  readonly inAdditionTo?: readonly string[];
}

export interface PaidBy {
  /** The provider's id of each dashboard refund, and how much of it. */
  readonly refunds: readonly Part[];
  readonly disputed: number;
  /** The rest, which the operator returns outside the provider. */
  readonly outside: number;
}

export const termsFor = (
  payment: { readonly view: PaymentView } | null,
  isStale: boolean,
  paidOutside: boolean,
): ResolveTerms => ({
  view: payment?.view ?? null,
  ...(isStale && { isStale }),
  ...(paidOutside && { paidOutside, followsCall: true }),
});

/** Anyone with access to Temporal can send a signal, so terms in another form count as none. */
export function termsOf(resolve: Intervention | undefined): ResolveTerms | undefined {
  const { view, paidBy } = Object(resolve?.terms) as Record<string, unknown>;
  const { amountCharged, providerRefunds } = Object(view) as Record<string, unknown>;
  const { refunds, disputed, outside } = Object(paidBy) as Record<string, unknown>;
  const isView = view === null || (isAmount(amountCharged) && hasAmounts(providerRefunds));
  const isPaidBy =
    paidBy === undefined || (hasAmounts(refunds) && isAmount(disputed) && isAmount(outside));
  return isView && isPaidBy ? (resolve?.terms as ResolveTerms) : undefined;
}

const isAmount = (value: unknown): boolean => Number.isSafeInteger(value);

const hasAmounts = (list: unknown): boolean =>
  Array.isArray(list) && list.every((one: { amount?: unknown } | null) => isAmount(one?.amount));

export const isPaidOutside = (resolve: Intervention | undefined): boolean =>
  termsOf(resolve)?.paidOutside === true;
