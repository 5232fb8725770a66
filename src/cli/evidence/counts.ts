import type { Evidence, LedgerEntry } from './evidence.ts';

/** The number of ledger entries of each kind for one order. `explain --json` prints these field names. */
export interface Counts {
  readonly orders: number;
  readonly charges: number;
  /** The number of authorizations, if there is any. */
  readonly holds?: number;
  readonly refunds: number;
  readonly reservations: number;
  readonly releases: number;
  /** `void` entries: the key was compensated before it charged or reserved, and is blocked permanently. */
  readonly chargesBarred: number;
  readonly reservationsBarred: number;
}

type Ledgers = Pick<Evidence, 'payment' | 'inventory'>;

export function countsOf({ payment, inventory }: Ledgers): Counts {
  const count = (entries: readonly LedgerEntry[], kind: LedgerEntry['kind']): number =>
    entries.filter((entry) => entry.kind === kind).length;
  const holds = count(payment.ledger, 'authorize');
  return {
    orders: 1,
    ...(holds > 0 && { holds }),
    charges: count(payment.ledger, 'charge'),
    refunds: count(payment.ledger, 'refund'),
    reservations: count(inventory.ledger, 'reserve'),
    releases: count(inventory.ledger, 'release'),
    chargesBarred: count(payment.ledger, 'void'),
    reservationsBarred: count(inventory.ledger, 'void'),
  };
}

/** "1 order, 1 charge, 1 refund, 0 reservations, 0 releases", followed by any blocked keys. */
export function countsInWords(counts: Counts): string {
  const { holds = 0, chargesBarred, reservationsBarred } = counts;
  return [
    number(counts.orders, 'order'),
    ...(holds > 0 ? [`${number(holds, 'hold')}${chargesBarred > 0 ? ' voided' : ''}`] : []),
    number(counts.charges, 'charge'),
    number(counts.refunds, 'refund'),
    number(counts.reservations, 'reservation'),
    number(counts.releases, 'release'),
    ...(chargesBarred > 0 && holds === 0 ? [`${number(chargesBarred, 'charge')} blocked`] : []),
    ...(reservationsBarred > 0 ? [`${number(reservationsBarred, 'reservation')} blocked`] : []),
  ].join(', ');
}

const number = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`;
