/** One dated change of an order's money. Documents show this type as it is. */
import type { REFUND_ORIGINS } from '../../refund.ts';
import type { OwnRefund } from '../facts/order-facts.ts';

export const MOVEMENT_KINDS = [
  'charge',
  'refund',
  'refund-failed',
  'dispute',
  'dispute-returned',
  'outside',
] as const;
export type MovementKind = (typeof MOVEMENT_KINDS)[number];

export interface Movement {
  /** When the order first knew of it. */
  readonly at: string;
  readonly kind: MovementKind;
  /** Positive if the shop gets the money. */
  readonly amount: number;
  /** The provider's ID of the payment, the refund or the dispute, once the order knows it. */
  readonly providerId?: string;
  /** When the provider says that a refund was made, or that a new dispute took its money. */
  readonly providerAt?: string;
  /** Of a refund: `provider` if someone has made it there, such as in Stripe's Dashboard. */
  readonly origin?: (typeof REFUND_ORIGINS)[number];
  /** The refund that was requested through the API, or that a payment outside pays. */
  readonly refundId?: string;
  /** The idempotency key of our own call that has made it and succeeded. */
  readonly callKey?: string;
}

export interface Booked extends Omit<Movement, 'at'> {
  readonly atMs: number;
}

export interface EndedRefund extends OwnRefund {
  /** When its call ended with success. */
  readonly paidAt?: string | undefined;
}

export const msOf = (at: string | Date | undefined): number | undefined =>
  at === undefined ? undefined : new Date(at).getTime();

export function earliest(...times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((ms) => ms !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}
