/** An amount is stored in two columns, because the first build of 0.1.0 knows only the 32-bit one. */

const MAX_INTEGER = 2_147_483_647;

export interface AmountColumns {
  /** Null if the amount does not fit. */
  readonly amount_minor: number | null;
  /** Null in a row that such a process wrote. `pg` returns a bigint as text. */
  readonly amount_minor_64: number | string | null;
}

export const amountColumns = (amount: number) =>
  ({
    amount_minor: amount <= MAX_INTEGER ? amount : null,
    amount_minor_64: amount,
  }) satisfies AmountColumns;

export const amountOf = (row: Partial<AmountColumns>): number =>
  Number(row.amount_minor_64 ?? row.amount_minor);
