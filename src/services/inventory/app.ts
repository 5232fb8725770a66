import { Type } from 'typebox';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { closed, Key, KeyParams, OrderId, OrderQuery, Sku } from '../schemas.ts';
import { createServiceApp } from '../service-app.ts';
import type { ServiceDeps } from '../service-app.ts';
import { createInventoryLedger } from './ledger.ts';
import { INVENTORY_PROBLEMS } from './problems.ts';
import { returnUnits } from './returns.ts';
import { addStockRoutes, requireDistinctSkus } from './stock-routes.ts';

const ReservationBody = Type.Object(
  {
    orderId: OrderId,
    items: Type.Array(
      Type.Object(
        { sku: Sku, quantity: Type.Integer({ minimum: 1, maximum: ORDER_LIMITS.quantity }) },
        closed,
      ),
      { minItems: 1, maxItems: ORDER_LIMITS.items },
    ),
  },
  closed,
);
const ReleaseBody = Type.Object({ orderId: OrderId, reservationKey: Key }, closed);

/**
 * Builds the inventory service, which reserves once per key and compensates permanently. The caller starts listening.
 */
export function buildInventoryApp(deps: ServiceDeps): HttpApp {
  const ledger = createInventoryLedger(deps.pool);
  const traits = { database: 'inventory', problems: INVENTORY_PROBLEMS } as const;
  return createServiceApp(deps, traits, (app, handleKeyedCall) => {
    app.post('/reservations', { schema: { body: ReservationBody } }, (request, reply) => {
      const { body } = request;
      requireDistinctSkus(body.items);
      return handleKeyedCall(request, reply, {
        operation: 'reserve',
        orderId: body.orderId,
        run: async (key) => {
          const { reservation, first } = await ledger.reserve(key, body);
          return { status: 201, body: reservation, effect: first };
        },
      });
    });

    const returnSchema = { params: KeyParams, body: ReservationBody };
    app.post('/reservations/:key/returns', { schema: returnSchema }, (request, reply) => {
      const body = { ...request.body, reservationKey: request.params.key };
      requireDistinctSkus(body.items);
      return handleKeyedCall(request, reply, {
        operation: 'release',
        orderId: body.orderId,
        run: async (key) => {
          const effect = await returnUnits(deps.pool, key, body);
          return { status: 201, body: { returnKey: key, ...body }, effect };
        },
      });
    });

    app.post('/releases', { schema: { body: ReleaseBody } }, (request, reply) => {
      const { body } = request;
      return handleKeyedCall(request, reply, {
        operation: 'release',
        orderId: body.orderId,
        run: async (key) => {
          const { outcome, effect } = await ledger.release(key, body);
          return { status: 200, body: { outcome }, effect };
        },
      });
    });

    addStockRoutes(app, deps.pool);
    app.get('/ledger', { schema: { querystring: OrderQuery } }, (request) =>
      ledger.entries(request.query.orderId),
    );
  });
}
