/** An amount has two columns. Some stored rows have only the 32-bit one, and a rolling deploy needs both. */

const MAX_INTEGER = 2_147_483_647;

export interface AmountColumns {
  /** Null if the amount does not fit. */
  readonly amount_minor: number | null;
  /** Null in some stored rows. `pg` returns a bigint as text. */
  readonly amount_minor_64: number | string | null;
}

export const amountColumns = (amount: number) =>
  ({
    amount_minor: amount <= MAX_INTEGER ? amount : null,
    amount_minor_64: amount,
  }) satisfies AmountColumns;

export const amountOf = (row: Partial<AmountColumns>): number =>
  Number(row.amount_minor_64 ?? row.amount_minor);
