/** The recipes of docs/after-checkout.md, as printed. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type pg from 'pg';
import type { OrderSaga, WebhookEvent } from '../../src/client/index.ts';
import { ROOT } from './build.ts';
import { blocksOf } from './shell.ts';

export type Units = readonly { readonly sku: string; readonly quantity: number }[];

interface Code {
  readonly pullOrders: (shop: OrderSaga, pool: pg.Pool) => Promise<void>;
  readonly cancelUnshipped: (
    shop: OrderSaga,
    pool: Pick<pg.Pool, 'query'>,
    orderId: string,
  ) => Promise<boolean>;
  readonly writeInvoice: (event: WebhookEvent, shop: OrderSaga, pool: pg.Pool) => Promise<void>;
  readonly queueEmail: (event: WebhookEvent, pool: pg.Pool) => Promise<void>;
  /** What a receiver of `order.confirmed` ships. */
  readonly unitsOnEvent: (shop: OrderSaga, event: { data: { orderId: string } }) => Promise<Units>;
}

export interface Recipes extends Code {
  /** Takes the warehouse's work. @returns the units by order ID. */
  readonly pick: (db?: pg.Pool | pg.PoolClient) => Promise<Record<string, Units>>;
  /** The IDs of the orders for which `cancelUnshipped` must run again. */
  readonly unsettled: () => Promise<string[]>;
  readonly closeTheMonth: string;
}

/** Creates the page's tables in a shop's database. @param root the checkout, or the installed package. */
export async function openRecipes(pool: pg.Pool, root = ROOT): Promise<Recipes> {
  const page = readFileSync(join(root, 'docs/after-checkout.md'), 'utf8');
  const [shipments = '', pick = '', unsettled = '', emails = '', invoices = ''] = blocksOf(
    page,
    'sql',
  );
  const [closeTheMonth = ''] = blocksOf(page);
  const [onEvent = ''] = /(?<=`)unitsToShip\(await .*?(?=`)/.exec(page) ?? [];
  const source = [
    ...blocksOf(page, 'js'),
    `export const unitsOnEvent = async (shop, event) => ${onEvent};`,
  ].join('\n');
  await pool.query(shipments + emails + invoices);
  return {
    ...((await import(`data:text/javascript,${encodeURIComponent(source)}`)) as Code),
    pick: async (db = pool) => {
      const { rows } = await db.query<{ order_id: string; items: Units }>(pick);
      return Object.fromEntries(rows.map((row) => [row.order_id, row.items]));
    },
    unsettled: async () =>
      (await pool.query<{ order_id: string }>(unsettled)).rows.map((row) => row.order_id),
    closeTheMonth,
  };
}
