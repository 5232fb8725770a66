import { Type } from 'typebox';
import { MovementSchema } from '../../orders/account-schemas.ts';
import { createMovementStore } from '../../orders/store/movement-store.ts';
import { limitsOf } from '../../platform/config/config.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { component } from '../openapi/components.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { NoQuery, OrderParams } from '../schemas/common.ts';
import type { RouteContext } from './context.ts';

const MovementList = component(
  'MovementList',
  Type.Object({ movements: Type.Array(component('Movement', MovementSchema)) }),
);

/** `GET /orders/{orderId}/movements` */
export function addOrderMovementRoute(app: HttpApp, context: RouteContext): void {
  const { readOrder, pool, config } = context;
  const store = createMovementStore(pool, limitsOf(config));

  app.get(
    '/orders/:orderId/movements',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'listMovements',
        tags: ['orders'],
        summary: 'List the movements of an order’s money, oldest first',
        params: OrderParams,
        querystring: NoQuery,
        response: {
          200: jsonResponse(
            'Its charge, its refunds, their later failures, its disputes and the payments outside the provider.',
            MovementList,
          ),
        },
        problems: ['not-found'],
      },
    },
    async (request) => {
      const order = await readOrder(request, request.params.orderId);
      return { movements: [...(await store.ofOrder(order.tenant, order.id))] };
    },
  );
}
