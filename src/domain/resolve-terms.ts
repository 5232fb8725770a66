import type { Intervention } from '../saga/model/index.js';
import type { PaymentView } from './payment-contract.js';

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
}

/** Anyone with access to Temporal can send a signal, so terms in another form count as none. */
export function termsOf(resolve: Intervention | undefined): ResolveTerms | undefined {
  const { view } = Object(resolve?.terms) as { readonly view?: unknown };
  const { amountCharged, providerRefunds } = Object(view) as Record<string, unknown>;
  const isView =
    Number.isSafeInteger(amountCharged) &&
    Array.isArray(providerRefunds) &&
    providerRefunds.every((one: { amount?: unknown } | null) => Number.isSafeInteger(one?.amount));
  return view === null || isView ? (resolve?.terms as ResolveTerms) : undefined;
}

export const isPaidOutside = (resolve: Intervention | undefined): boolean =>
  termsOf(resolve)?.paidOutside === true;

/** Whether a refund that the stuck call has made is the same money as the resolve. */
export const followsOwnCall = ({ paidOutside, followsCall }: ResolveTerms): boolean =>
  !paidOutside || followsCall === true;
