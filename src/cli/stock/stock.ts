/** `stock get`, `set` and `list`. */
import type { Stock } from '../../services/inventory/stock.ts';
import type { Context } from '../command.ts';
import { CommandFailure, EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { allStock, callInventory, inventoryOf } from './inventory.ts';
import type { Inventory } from './inventory.ts';
import { stockCsv, stockTable } from './stock-file.ts';

export interface SetOptions {
  readonly available?: boolean;
  readonly onHand?: boolean;
}

export async function getStock(context: Context, sku: string): Promise<ExitCode> {
  return show(context, await stockOf(await inventoryOf(context), sku));
}

export async function setStock(
  context: Context,
  sku: string,
  units: number,
  { available, onHand }: SetOptions,
): Promise<ExitCode> {
  const inventory = await inventoryOf(context);
  // An order that arrives after this check is subtracted from the new total, as if it had come after the command.
  const reserved = available || onHand ? 0 : await reservedOf(inventory, sku);
  if (reserved > 0)
    throw usageError(
      `${sku} has ${reserved} reserved, so say what ${units} means. Nothing changed.`,
      `--available leaves ${units} to sell.\n--on-hand counts the reserved units too, and leaves ${Math.max(units - reserved, 0)} to sell.`,
    );
  const body = available ? { available: units } : { onHand: units };
  const call = { method: 'PUT', path: pathOf(sku), body } as const;
  return show(context, await callInventory<Stock>(inventory, call, 'onHand'));
}

export async function listStock(context: Context, isCsv: boolean): Promise<ExitCode> {
  const { json, out, data } = context.terminal;
  const at = new Date();
  const items = await allStock(await inventoryOf(context));
  if (json) out(JSON.stringify({ items }));
  else data(isCsv ? stockCsv(items, at) : stockTable(items, at));
  return EXIT.done;
}

const pathOf = (sku: string): string => `/stock/${encodeURIComponent(sku)}`;

const stockOf = (inventory: Inventory, sku: string): Promise<Stock> =>
  callInventory<Stock>(inventory, { method: 'GET', path: pathOf(sku) }, 'onHand', sku);

async function reservedOf(inventory: Inventory, sku: string): Promise<number> {
  try {
    return (await stockOf(inventory, sku)).reserved;
  } catch (error) {
    if (error instanceof CommandFailure && error.problem?.['status'] === 404) return 0;
    throw error;
  }
}

function show({ terminal }: Context, now: Stock): ExitCode {
  const text = `${now.sku}: ${now.onHand} on hand, ${now.reserved} reserved, ${now.available} available`;
  terminal.out(terminal.json ? JSON.stringify(now) : text);
  return EXIT.done;
}
