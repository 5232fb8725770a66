/** The warnings of an import. */
import type { Stock } from '../../services/inventory/stock.js';
import type { CountRow } from './counts.js';
import { findingLines } from './findings.js';
import type { Finding } from './findings.js';
import { similarSkus, staleMarkedSkus } from './similar-skus.js';
import type { StockFile } from './stock-file.js';

/** Each kind has its own limit, so that an export's many negative counts hide no other warning. */
export function warningLines(
  file: StockFile,
  current: readonly Stock[],
  showsAll: boolean,
): readonly string[] {
  const max = showsAll ? Infinity : undefined;
  const knownSkus = current.map(({ sku }) => sku);
  const known = new Set(knownSkus);
  const newRows = file.rows.filter(({ sku }) => !known.has(sku));
  return [
    ...(file.ambiguity ? [file.ambiguity] : []),
    // After the import these SKUs are known, so a dry run could not show the rest.
    ...findingLines([...guessedSkus(newRows, file.guess), ...listedSkus(newRows)], Infinity),
    ...findingLines(file.negatives, max),
    ...findingLines([...file.warnings, ...similarSkus(file.rows, knownSkus)], max),
    ...findingLines(staleMarkedSkus(file.rows, current), max),
  ];
}

/** A wrong guess creates a garbled SKU, while the SKU that was meant keeps its stock. */
function guessedSkus(newRows: readonly CountRow[], guess: string | undefined): readonly Finding[] {
  if (guess === undefined) return [];
  const text = `this new SKU is read as ${guess}, which is a guess. If the spelling is wrong, import again with --encoding`;
  return newRows.filter(({ sku }) => /\P{ASCII}/u.test(sku)).map((row) => ({ ...row, text }));
}

/** Etsy's export puts the SKUs of all of a listing's variations into one cell. */
function listedSkus(newRows: readonly CountRow[]): readonly Finding[] {
  const text =
    'this new SKU has a comma. If the cell lists several SKUs, the row sets none of them. Give each its own row';
  return newRows.filter(({ sku }) => sku.includes(',')).map((row) => ({ ...row, text }));
}
