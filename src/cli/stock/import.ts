/** `stock import`. */
import { planImport } from '../../domain/stock-counts.ts';
import type { Change, ImportResult } from '../../domain/stock-counts.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { COLUMNS } from './counts.ts';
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

type Preview = ImportResult & { readonly changes?: readonly Change[] };

const DOUBTS_ADVICE = 'If these rows are right, pass --accept-doubtful. --dry-run shows them all.';
const AMBIGUITY_ADVICE = `Delete a row to keep what is available now, or empty its ${COLUMNS.reserved} cell to set its count as it stands. Or export again, and edit that file.`;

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
  const { rows, skipped, summed } = counts;
  const known = new Map((await allStock(inventory)).map((stock) => [stock.sku, stock]));
  const max = dryRun ? Infinity : MAX_SHOWN;
  const doubts = findingLines([...counts.doubts, ...doubtfulSkus(rows, known)], max);
  if (doubts.length > 0 && !acceptDoubtful)
    throw usageError(rejected, [...doubts, DOUBTS_ADVICE].join('\n'));
  const plan = planImport(rows, known);
  const readings = plan.ambiguous.map(({ count: { line, sku }, reason }) => ({
    line,
    sku,
    text: reason,
  }));
  if (readings.length > 0)
    throw usageError(rejected, [...findingLines(readings, max), AMBIGUITY_ADVICE].join('\n'));
  const warnings = [
    counts.ambiguity,
    ...findingLines(counts.negatives, max),
    ...doubts,
    ...findingLines(unsetTwins(rows, known), max),
  ];
  for (const line of warnings.filter(Boolean)) note(`warning: ${line}`);

  const items = rows.map(({ sku, available, exported }) => ({ sku, available, exported }));
  const call = { method: 'POST', path: '/stock', body: { items } } as const;
  const result: Preview = dryRun
    ? { ...plan.result, changes: plan.changes }
    : await callInventory<ImportResult>(inventory, call, 'created');
  const allSkipped = skipped && skipped.withoutSku + skipped.withoutCount;
  const fields = { dryRun, ...result, summed, skipped: allSkipped };
  out(json ? JSON.stringify(fields) : report(result, counts));
  return EXIT.done;
}

/** A first import has only new SKUs, and so many lines would hide the counts that change. */
function report(result: Preview, { skipped, summed }: Counts): string {
  const { created, changed, unchanged, adjusted, uneditedWithOrders, changes } = result;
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
  if (summed > 0) lines.push(`SKUs whose rows are added up: ${summed}.`);
  if (adjusted > 0) lines.push(`Edited rows adjusted for orders since the export: ${adjusted}.`);
  if (uneditedWithOrders > 0)
    lines.push(`Unedited rows with orders since the export, left alone: ${uneditedWithOrders}.`);
  lines.push(`${changes ? 'Dry run, nothing was applied' : 'Imported'}: ${summary}.`);
  return lines.join('\n');
}
