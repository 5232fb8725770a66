import { MOVEMENT_KINDS } from '../../domain/account/index.ts';
import type { Movement, MovementKind } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import type { PeriodFilter } from '../../orders/store/order-periods.ts';
import { plain, table } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';
import { exactly } from './report.ts';

const AT_PROVIDER = MOVEMENT_KINDS.filter((kind) => kind !== 'outside');

/** `net` is the sum at the provider, as in the audit. `total` includes the payments outside. */
const SUMS = [...AT_PROVIDER, 'net', 'outside', 'total'] as const;

/** A sum of many amounts can exceed what a number holds exactly. */
type Total = Record<MovementKind | 'net' | 'total', bigint>;

/** Adds up the signed amounts of each currency and kind. */
export function createMovementTotals({ json, out }: Terminal, scope: PeriodFilter) {
  const totals = new Map<string, Total>();
  let movements = 0;
  const zero = (): Total => Object.fromEntries(SUMS.map((name) => [name, 0n])) as Total;

  return {
    add({ kind, amount }: Movement, currency: string): void {
      const total = totals.getOrInsertComputed(currency, zero);
      total[kind] += BigInt(amount);
      if (kind !== 'outside') total.net += BigInt(amount);
      total.total += BigInt(amount);
      movements += 1;
    },

    print(path: string): void {
      const rows = [...totals]
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([currency, total]) => ({ currency, ...total }));
      if (json) {
        const { from, to, tenant = null } = scope;
        out(JSON.stringify({ from, to, tenant, movements, totals: rows }, exactly));
        return;
      }
      const cells = rows.map((row) => [
        row.currency,
        ...SUMS.map((name) => formatMoney(row[name], row.currency)),
      ]);
      if (rows.length > 0)
        for (const line of [...table([['currency', ...SUMS], ...cells]), '']) out(line);
      out(plain(`Wrote ${movements} ${movements === 1 ? 'movement' : 'movements'} to ${path}.`));
    },
  };
}
