import { open } from 'node:fs/promises';
import { stringify } from 'csv-stringify/sync';
import { netOf } from '../../domain/account/index.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { usageError } from '../exit-codes.ts';
import { escapeFormulas } from '../formulas.ts';
import type { Finding } from './finding.ts';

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
export const rowOf = (cells: readonly Cell[]): string =>
  stringify([cells.map((cell) => (typeof cell === 'string' ? escapeFormulas(cell) : cell))], {
    record_delimiter: 'windows',
    quoted_match: /[;\t\r\n]/,
  });
