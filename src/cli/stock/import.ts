/** `stock import`. */
import type { Count, ImportResult } from '../../services/inventory/stock-import.ts';
import type { Stock } from '../../services/inventory/stock.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import type { Counts } from './counts.ts';
import { doubtfulSkus, unsetTwins } from './doubtful-skus.ts';
import { findingLines, MAX_SHOWN } from './findings.ts';
import { allStock, callInventory, inventoryOf } from './inventory.ts';
import { readStockFile } from './stock-file.ts';
import type { FileOptions } from './stock-file.ts';

export interface ImportOptions extends FileOptions {
  readonly dryRun?: boolean;
  readonly acceptDoubtful?: boolean;
}

interface Preview extends ImportResult {
  /** Available units. `from` is null for a new SKU. A number is negative if more are reserved than on hand. */
  readonly changes?: readonly { sku: string; from: number | null; to: number }[];
}

const DOUBTS_ADVICE = 'If these rows are right, pass --accept-doubtful. --dry-run shows them all.';

export async function importStock(
  context: Context,
  file: string,
  { dryRun = false, acceptDoubtful, ...options }: ImportOptions,
): Promise<ExitCode> {
  const { json, out, note } = context.terminal;
  const inventory = await inventoryOf(context);
  const rejected = `${file} was not imported, and nothing changed.`;
  const counts = await readStockFile(file, options).catch((error: unknown) => {
    throw usageError(rejected, reasonOf(error));
  });
  const { rows, skipped } = counts;
  const known = new Map((await allStock(inventory)).map((stock) => [stock.sku, stock]));
  const max = dryRun ? Infinity : MAX_SHOWN;
  const doubts = findingLines([...counts.doubts, ...doubtfulSkus(rows, known)], max);
  if (doubts.length > 0 && !acceptDoubtful)
    throw usageError(rejected, [...doubts, DOUBTS_ADVICE].join('\n'));
  const warnings = [
    counts.ambiguity,
    ...findingLines(counts.negatives, max),
    ...doubts,
    ...findingLines(unsetTwins(rows, known), max),
  ];
  for (const line of warnings.filter(Boolean)) note(`warning: ${line}`);

  const items = rows.map(({ sku, available, reserved }) => ({ sku, available, reserved }));
  const call = { method: 'POST', path: '/stock', body: { items } } as const;
  const result: Preview = dryRun
    ? preview(items, known)
    : await callInventory<ImportResult>(inventory, call, 'created');
  const allSkipped = skipped && skipped.withoutSku + skipped.withoutCount;
  out(json ? JSON.stringify({ dryRun, ...result, skipped: allSkipped }) : report(result, skipped));
  return EXIT.done;
}

function preview(counts: readonly Count[], known: ReadonlyMap<string, Stock>): Preview {
  const reduced = { skus: 0, units: 0 };
  const changes = counts.flatMap(({ sku, available, reserved = Infinity }) => {
    const now = known.get(sku);
    const rise = Math.max((now?.reserved ?? 0) - reserved, 0);
    reduced.skus += Math.sign(rise);
    reduced.units += rise;
    const change = { sku, from: now ? now.onHand - now.reserved : null, to: available - rise };
    // An export shows an oversold SKU as 0.
    const staysOversold = available === 0 && reserved < Infinity && (change.from ?? 0) < change.to;
    return change.from === change.to || staysOversold ? [] : [change];
  });
  const created = changes.filter(({ from }) => from === null).length;
  const unchanged = counts.length - changes.length;
  return {
    created,
    changed: changes.length - created,
    unchanged,
    ...(reduced.skus > 0 && { reduced }),
    changes,
  };
}

/** A first import has only new SKUs, and so many lines would hide the counts that change. */
function report(result: Preview, skipped: Counts['skipped']): string {
  const { created, changed, unchanged, reduced, changes } = result;
  const listed = [
    ...(changes ?? []).filter(({ from }) => from !== null),
    ...(changes ?? []).filter(({ from }) => from === null).slice(0, MAX_SHOWN),
  ];
  const summary = [
    `${created} new, ${changed} changed, ${unchanged} unchanged`,
    skipped?.withoutSku ? `, ${skipped.withoutSku} skipped without a SKU` : '',
    skipped?.withoutCount ? `, ${skipped.withoutCount} skipped without a count` : '',
  ].join('');
  const lines = listed.map(({ sku, from, to }) => `${plain(sku)}: ${from ?? 'new'} → ${to}`);
  if (changes && created > MAX_SHOWN)
    lines.push(`… and ${created - MAX_SHOWN} more new. --json lists all.`);
  if (reduced)
    lines.push(
      `Units reserved since the export are subtracted: ${reduced.units}, from ${reduced.skus} of the counts.`,
    );
  return [...lines, `${changes ? 'Dry run, nothing was applied' : 'Imported'}: ${summary}.`].join(
    '\n',
  );
}
