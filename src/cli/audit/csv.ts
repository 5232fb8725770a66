import { open } from 'node:fs/promises';
import { reasonOf } from '../../util/reason-of.js';
import { usageError } from '../exit-codes.js';
import { netOf } from './finding.js';
import type { Finding } from './finding.js';

type Cell = string | number | null | undefined;

const COLUMNS: Readonly<Record<string, (finding: Finding) => Cell>> = {
  order_id: ({ orderId }) => orderId,
  tenant: ({ order }) => order?.tenant,
  reference: ({ order }) => order?.reference,
  user_id: ({ order }) => order?.userId,
  created_at: ({ createdAt }) => createdAt.toISOString(),
  status: ({ order }) => order?.status ?? 'no-order',
  attention: ({ order }) => order?.attention.join(' '),
  payment_id: ({ paymentId }) => paymentId,
  currency: ({ currency }) => currency,
  amount: ({ order }) => order?.input.amountMinor,
  charged: ({ charged }) => charged,
  refunded: ({ refunded }) => refunded,
  disputed: ({ disputed }) => disputed,
  net: netOf,
  differences: ({ differences }) => differences.join(' | '),
};

/** Without it, Excel reads UTF-8 as the machine's code page. */
const BYTE_ORDER_MARK = '\ufeff';

/** Where a spreadsheet would see a formula begin. It may split a row at semicolons, tabs or line breaks, despite quotes. */
const FORMULA_START = /(?<=^|[;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])|^(?=[\t\r\n])/g;

export interface CsvFile {
  readonly write: (findings: readonly Finding[]) => Promise<void>;
  readonly close: () => Promise<void>;
}

/** Creates or replaces the file. It and its methods throw a CommandFailure if it cannot be written. */
export async function openCsv(path: string): Promise<CsvFile> {
  const fail = (error: unknown): never => {
    throw usageError(`--csv ${path} cannot be written: ${reasonOf(error)}`);
  };
  const file = await open(path, 'w').catch(fail);
  let header = BYTE_ORDER_MARK + rowOf(Object.keys(COLUMNS));
  return {
    async write(findings) {
      const rows = findings.map((one) => rowOf(Object.values(COLUMNS).map((cell) => cell(one))));
      await file.writeFile(header + rows.join('')).catch(fail);
      header = '';
    },
    close: () => file.close().catch(fail),
  };
}

/** A row by RFC 4180. An apostrophe turns what looks like a formula into text. */
export function rowOf(cells: readonly Cell[]): string {
  const texts = cells.map((cell) => {
    if (typeof cell !== 'string') return cell ?? '';
    const text = cell.replaceAll(FORMULA_START, "'");
    return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  });
  return `${texts.join(',')}\r\n`;
}
