import type { Count, ImportResult } from '../../services/inventory/stock-import.js';
import type { Stock } from '../../services/inventory/stock.js';
import type { Context } from '../command.js';
import { EXIT } from '../exit-codes.js';
import type { ExitCode } from '../exit-codes.js';
import { plain } from '../terminal.js';
import { allStock, callInventory, inventoryOf } from './inventory.js';
import { readStockFile, stockCsv, stockTable } from './stock-file.js';
import type { FileOptions } from './stock-file.js';
import { warningLines } from './warnings.js';

export interface ImportOptions extends FileOptions {
  readonly dryRun?: boolean;
}

/** `stock get` and, with `body`, `stock set`. */
export async function stock(
  context: Context,
  sku: string,
  body?: Pick<Stock, 'onHand'> | Pick<Stock, 'available'>,
): Promise<ExitCode> {
  const { json, out } = context.terminal;
  const path = `/stock/${encodeURIComponent(sku)}`;
  const call = { method: body ? 'PUT' : 'GET', path, body } as const;
  const inventory = await inventoryOf(context);
  const now = await callInventory<Stock>(inventory, call, 'onHand', body ? undefined : sku);
  const text = `${sku}: ${now.onHand} on hand, ${now.reserved} reserved, ${now.available} available`;
  out(json ? JSON.stringify(now) : text);
  return EXIT.done;
}

export async function listStock(context: Context, isCsv: boolean): Promise<ExitCode> {
  const { json, out, data } = context.terminal;
  const items = await allStock(await inventoryOf(context));
  if (json) out(JSON.stringify({ items }));
  else data(isCsv ? stockCsv(items) : stockTable(items));
  return EXIT.done;
}

export async function importStock(
  context: Context,
  file: string,
  { dryRun = false, ...options }: ImportOptions,
): Promise<ExitCode> {
  const { json, out, note } = context.terminal;
  const inventory = await inventoryOf(context);
  const stockFile = await readStockFile(file, options, note);
  const { rows, withoutSku, withoutCount } = stockFile;
  const current = await allStock(inventory).catch((error: unknown) => {
    // Only the warnings need the list, and a shop's own service may have none.
    if (dryRun || context.interrupted.aborted) throw error;
    note('warning: the stock cannot be listed, so the rows are not compared with the known SKUs.');
    return [];
  });
  for (const line of warningLines(stockFile, current, dryRun)) note(`warning: ${line}`);
  const items = rows.map(({ sku, available }) => ({ sku, available }));
  const call = { method: 'POST', path: '/stock', body: { items } } as const;
  const result: Preview = dryRun
    ? preview(items, current)
    : await callInventory<ImportResult>(inventory, call, 'created');
  const { created, changed, unchanged, changes = [] } = result;
  const lines = changes.map(({ sku, from, to }) => `${plain(sku)}: ${from ?? 'new'} → ${to}\n`);
  const skipped = withoutSku === undefined ? undefined : withoutSku + withoutCount;
  const skips = [
    withoutSku ? `, ${withoutSku} skipped without a SKU` : '',
    withoutCount ? `, ${withoutCount} skipped without a count` : '',
  ].join('');
  const summary = `${created} new, ${changed} changed, ${unchanged} unchanged${skips}`;
  const text = dryRun ? `Dry run, nothing was applied: ${summary}.` : `Imported: ${summary}.`;
  out(json ? JSON.stringify({ dryRun, ...result, skipped }) : lines.join('') + text);
  return EXIT.done;
}

interface Preview extends ImportResult {
  /** Available units. `from` is null for a new SKU, and negative if more are reserved than on hand. */
  readonly changes?: readonly { sku: string; from: number | null; to: number }[];
}

function preview(counts: readonly Count[], current: readonly Stock[]): Preview {
  const before = new Map(current.map(({ sku, onHand, reserved }) => [sku, onHand - reserved]));
  const changes = counts
    .map(({ sku, available }) => ({ sku, from: before.get(sku) ?? null, to: available }))
    .filter(({ from, to }) => from !== to);
  const created = changes.filter(({ from }) => from === null).length;
  const unchanged = counts.length - changes.length;
  return { created, changed: changes.length - created, unchanged, changes };
}
