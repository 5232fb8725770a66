import { money } from '../../client/order.ts';
import { table } from '../terminal.ts';
import type { LedgerEntry } from './evidence.ts';

/** Ledger entries as `explain` and `demo` show them. */
export function ledgerLines(ledger: readonly LedgerEntry[], label = 'ledger'): readonly string[] {
  if (ledger.length === 0) return [`${label}: no entries`];
  return table(
    ledger.map((line) => [`${label}:`, line.kind, line.key, sizeOf(line), line.createdAt ?? '-']),
  );
}

function sizeOf({ amount, currency, items }: LedgerEntry): string {
  if (items !== undefined)
    return items.map(({ sku, quantity }) => `${quantity} × ${sku}`).join(', ') || '-';
  return amount === undefined || currency === undefined || currency === null
    ? '-'
    : money(amount, currency);
}
