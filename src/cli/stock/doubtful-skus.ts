/** Finds the rows that would set a second SKU, while the SKU that was meant keeps its stock. */
import { looseSpelling, plainSpelling, visibleSpelling } from '../../domain/spelling.ts';
import type { Stock } from '../../services/inventory/stock.ts';
import type { CountRow } from './counts.ts';
import type { Finding } from './findings.ts';
import { ENCODING_ADVICE } from './text-file.ts';

type Known = ReadonlyMap<string, Stock>;

const MONTH = '(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)';

/** What a spreadsheet makes of a SKU such as 10-12 or MAR1. */
const DATE = new RegExp(`^(?:\\d\\d?-${MONTH}|${MONTH}-\\d\\d)$`);

/** A SKU that the inventory has is never doubtful. */
export function doubtfulSkus(rows: readonly CountRow[], known: Known): readonly Finding[] {
  const newRows = rows.filter(({ sku }) => !known.has(sku));
  if (newRows.length === 0) return [];
  // The first spelling counts as the one that was meant.
  const meant = new Map<string, { sku: string; line?: number }>();
  const firstLike = (one: { sku: string }): { sku: string; line?: number } => {
    const key = keyOf(one.sku);
    if (!meant.has(key)) meant.set(key, one);
    return meant.get(key) ?? one;
  };
  for (const stock of known.values()) firstLike(stock);

  function doubtAbout(row: CountRow): string | undefined {
    const { sku, isArtefact } = row;
    const other = firstLike(row);
    if (isArtefact || DATE.test(sku))
      return 'a spreadsheet seems to have made this. Restore the SKU, or remove the row';
    if (other !== row) {
      const name = spelledBeside(other.sku, sku);
      const twin = other.line ? `${name} on line ${other.line}` : `the known ${name}`;
      return `the new SKU ${spelledBeside(sku, other.sku)} looks like ${twin}. Use one spelling`;
    }
    if (sku.includes('\ufffd')) return `the new SKU has invalid bytes. ${ENCODING_ADVICE}`;
    if (/^'\d+$/.test(sku)) return 'the apostrophe would become part of the new SKU. Remove it';
    // Etsy's export puts the SKUs of all of a listing's variations into one cell.
    if (sku.includes(','))
      return 'this new SKU has a comma. If it lists several, give each its own row';
    return undefined;
  }

  return newRows.flatMap((row) => {
    const text = doubtAbout(row);
    return text === undefined ? [] : [{ line: row.line, sku: row.sku, text }];
  });
}

/** Warns if the inventory has a SKU both with and without marks such as an apostrophe, and the file sets only one. */
export function unsetTwins(rows: readonly CountRow[], known: Known): readonly Finding[] {
  const marked = rows.filter(({ sku, wasMarked }) => wasMarked || unmarked(sku) !== sku);
  const inFile = new Set(marked.length > 0 ? rows.map(({ sku }) => sku) : []);
  return marked.flatMap(({ line, sku, wasMarked }) => {
    const twin = known.get(wasMarked ? `'${sku}` : unmarked(sku));
    // A SKU cannot be deleted, so the warning ends when the other one has no stock.
    if (!known.has(sku) || !twin?.available || inFile.has(twin.sku)) return [];
    const text = `the row does not set the known ${visibleSpelling(twin.sku)}. If no order should name that SKU, set it to 0 available`;
    return [{ line, sku, text }];
  });
}

/** Exports put an apostrophe before a number, or quotes around it, to keep it a text. */
const unmarked = (sku: string): string => plainSpelling(sku).replaceAll(/^['"` ]+|['" ]+$/g, '');

/** Ignores case, spacing, apostrophes and Unicode form, and what a spreadsheet does to a number. */
function keyOf(sku: string): string {
  const text = looseSpelling(unmarked(sku))
    .replaceAll(/[ ']|^\+(?=\d)/g, '')
    .replace(/^0+(?=\d)/, '');
  const [, whole, fraction = ''] =
    /^([1-9]\d{0,2}(?:[.,]\d{3})+|\d+)(?:[.,](\d*?)0*)?$/.exec(text) ?? [];
  return whole === undefined ? text : whole.replaceAll(/\D/g, '') + (fraction && `.${fraction}`);
}

/** Shows as code points the characters beyond ASCII that the other SKU lacks, because they may look the same. */
const spelledBeside = (sku: string, other: string): string =>
  visibleSpelling(sku).replaceAll(/\P{ASCII}/gu, (character) =>
    [other, other.toLowerCase(), other.toUpperCase()].some((text) => text.includes(character))
      ? character
      : `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`,
  );
