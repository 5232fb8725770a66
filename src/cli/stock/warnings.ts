/** The warnings of an import. */
import { findingLines } from './findings.js';
import type { Finding } from './findings.js';
import { similarSkus } from './similar-skus.js';
import type { StockFile } from './stock-file.js';

/** Each kind has its own limit, so that an export's many negative counts hide no other warning. */
export function warningLines(
  file: StockFile,
  knownSkus: readonly string[],
  showsAll: boolean,
): readonly string[] {
  const max = showsAll ? Infinity : undefined;
  return [
    // After the import these SKUs are known, so a dry run could not show the rest.
    ...findingLines(guessedSkus(file, knownSkus), Infinity),
    ...findingLines(file.negatives, max),
    ...findingLines([...file.warnings, ...similarSkus(file.rows, knownSkus)], max),
  ];
}

/** A wrong guess creates a garbled SKU, while the SKU that was meant keeps its stock. */
function guessedSkus({ rows, guess }: StockFile, knownSkus: readonly string[]): readonly Finding[] {
  if (guess === undefined) return [];
  const known = new Set(knownSkus);
  const text = `this new SKU is read as ${guess}, which is a guess. If the spelling is wrong, import again with --encoding`;
  return rows
    .filter(({ sku }) => /\P{ASCII}/u.test(sku) && !known.has(sku))
    .map(({ line, sku }) => ({ line, sku, text }));
}
