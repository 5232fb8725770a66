/** Finds a count such as 1,000 whose comma has moved its last digits into the next column. */
import type { Finding } from './findings.js';
import type { Header, RowReader } from './spreadsheet.js';

/** In these columns, a number of three digits is no surprise. */
const OF_NUMBERS = /price|cost|weight|grams|reserved|committed|incoming|on.?hand|quantity|qty/i;

export function createSplitCountFinder(
  header: Header,
  skuAt: number,
  countAt: number,
): RowReader<readonly Finding[]> {
  const nextAt = countAt + 1;
  const found: (Finding & { hasLeadingZero: boolean })[] = [];
  let hasNumbers = false;
  let hasText = false;
  return {
    add({ line, cells }) {
      if (header.delimiter !== ',' || (nextAt === skuAt && cells[skuAt] !== '000')) return;
      const [sku = '', count = '', next = ''] = [cells[skuAt], cells[countAt], cells[nextAt]];
      const joined = `${count},${next}`;
      if (/^\+?[1-9]\d{0,2},\d{3}(?:\.0+)?$/.test(joined)) {
        const text = `available is read as ${count}. If you meant ${joined}, write it without the comma`;
        found.push({ line, sku, text, hasLeadingZero: next.startsWith('0') });
      } else if (/^-?[\d.]+$/.test(next)) hasNumbers = true;
      else if (next !== '') hasText = true;
    },
    finish() {
      const expectsNumbers =
        OF_NUMBERS.test(header.cells[nextAt] ?? '') || (hasNumbers && !hasText);
      return found.filter(({ hasLeadingZero }) => hasLeadingZero || !expectsNumbers);
    },
  };
}
