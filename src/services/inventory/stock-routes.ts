import type pg from 'pg';
import { Type } from 'typebox';
import { STOCK_LIMITS } from '../../domain/limits.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { closed, Sku } from '../schemas.ts';
import { AmbiguousCount, importStock } from './stock-import.ts';
import { listStock, readStock, setStock } from './stock.ts';

const Units = Type.Integer({ minimum: 0, maximum: STOCK_LIMITS.units });
const StockParams = Type.Object({ sku: Sku }, closed);
const StockBody = Type.Object(
  { onHand: Type.Optional(Units), available: Type.Optional(Units) },
  closed,
);
const ListQuery = Type.Object({ after: Type.Optional(Sku) }, closed);
const Stored = Type.Integer({ minimum: 0, maximum: STOCK_LIMITS.reserved });
const Exported = Type.Object(
  { reserved: Stored, onHand: Type.Optional(Stored), isRecent: Type.Boolean() },
  closed,
);
const Count = Type.Object(
  { sku: Sku, available: Units, exported: Type.Optional(Exported) },
  closed,
);
const ImportBody = Type.Object(
  { items: Type.Array(Count, { maxItems: STOCK_LIMITS.importRows }) },
  closed,
);

/** The routes that `order-saga stock` calls. They are not part of the downstream contract. */
export function addStockRoutes(app: HttpApp, pool: pg.Pool): void {
  app.get('/stock', { schema: { querystring: ListQuery } }, async ({ query }) => ({
    items: await listStock(pool, query.after),
  }));
  const bodyLimit = STOCK_LIMITS.importBytes;
  app.post('/stock', { schema: { body: ImportBody }, bodyLimit }, ({ body }) => {
    requireDistinctSkus(body.items);
    return importStock(pool, body.items).catch(explain);
  });
  app.get('/stock/:sku', { schema: { params: StockParams } }, async ({ params }) => {
    const stock = await readStock(pool, params.sku);
    if (stock === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
    return stock;
  });
  app.put('/stock/:sku', { schema: { params: StockParams, body: StockBody } }, (request) => {
    const { onHand, available } = request.body;
    const units = onHand ?? available;
    if (units === undefined || (onHand !== undefined && available !== undefined))
      throw invalid('body must have either onHand or available');
    const count = onHand === undefined ? 'available' : 'onHand';
    return setStock(pool, request.params.sku, count, units).catch(explain);
  });
}

/** Two items with the same SKU would each be checked against the whole stock, or overwrite each other. */
export function requireDistinctSkus(items: readonly { readonly sku: string }[]): void {
  if (new Set(items.map(({ sku }) => sku)).size < items.length)
    throw invalid('body/items must not name a SKU twice');
}

function explain(error: unknown): never {
  if (error instanceof AmbiguousCount)
    throw invalid(
      `${error.message} Nothing changed. Export again, with a CLI of this service’s release.`,
    );
  if ((error as { code?: string }).code !== '22003') throw error;
  throw invalid('The available and reserved units of a SKU must add up to less than 2^31.');
}

const invalid = (detail: string): Problem =>
  new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail });
