/** Finds the rows that set a second SKU, while the SKU that was meant keeps its stock. */
import { looseSpelling, plainSpelling, visibleSpelling } from '../../domain/spelling.js';
import type { Stock } from '../../services/inventory/stock.js';
import { cellOf } from './cells.js';
import type { CountRow } from './counts.js';
import type { Finding } from './findings.js';

export function similarSkus(
  rows: readonly CountRow[],
  knownSkus: readonly string[],
): readonly Finding[] {
  const known = new Set(knownSkus);
  const lines = new Map(rows.map(({ sku, line }) => [sku, line]));
  // An earlier import may have created a spelling such as '42, so being known does not clear it.
  const doubtful = rows.filter(({ sku }) => !known.has(sku) || !isPlain(sku));
  if (doubtful.length === 0) return [];
  // The first spelling counts as the one that was meant.
  const candidates = [
    ...knownSkus.filter(isPlain),
    ...knownSkus,
    ...[...lines.keys()].filter(isPlain),
  ];
  const meant = new Map(candidates.reverse().map((sku) => [keyOf(sku), sku]));

  function doubtAbout(sku: string): string | undefined {
    const other = meant.get(keyOf(sku)) ?? sku;
    if (other === sku) {
      const isMarkedNumber = /^'\d+$/.test(sku) && !known.has(sku);
      return isMarkedNumber ? 'the apostrophe becomes part of the new SKU' : undefined;
    }
    if (known.has(sku) && lines.has(other)) return undefined;
    return known.has(other)
      ? besideKnown(other)
      : `this is a second SKU beside ${visibleSpelling(other)} on line ${String(lines.get(other))}`;
  }

  return doubtful.flatMap(({ line, sku }) => {
    const text = doubtAbout(sku);
    return text === undefined ? [] : [{ line, sku, text }];
  });
}

/**
 * Finds the rows such as '42 whose SKU is known both with and without the apostrophe, which `similarSkus` passes over.
 * A SKU cannot be deleted, so the warning ends when the one with the apostrophe has no stock.
 */
export function staleMarkedSkus(
  rows: readonly CountRow[],
  current: readonly Stock[],
): readonly Finding[] {
  const units = new Map(current.map(({ sku, available }) => [sku, available]));
  return rows
    .filter(({ sku, wasMarked }) => wasMarked && units.has(sku) && (units.get(`'${sku}`) ?? 0) > 0)
    .map(({ line, sku }) => {
      const text = `${besideKnown(`'${sku}`)}. If no order should name that SKU, set it to 0 available`;
      return { line, sku, text };
    });
}

const besideKnown = (sku: string): string =>
  `this is a second SKU beside the known ${visibleSpelling(sku)}, whose stock the row does not set`;

/** Exports put an apostrophe before a number, or quotes around it, to keep it a text. */
const unmarked = (sku: string): string => plainSpelling(sku).replaceAll(/^['"` ]+|['" ]+$/g, '');

const isPlain = (sku: string): boolean => unmarked(sku) === sku && cellOf(sku) === sku;

/** A spreadsheet drops the leading zeros of a number, and may add separators or decimals. */
function keyOf(sku: string): string {
  const text = looseSpelling(unmarked(sku));
  const whole = /^\+?(\d{1,3}(?:,\d{3})+|\d+)(?:[.,]0{1,2})?$/.exec(text)?.[1];
  return whole?.replaceAll(/^0+(?=\d)|,/g, '') ?? text;
}
