import type { FastifyRequest } from 'fastify';
import { Type } from 'typebox';
import { documentOfRow } from '../../orders/documents.ts';
import { createOrderLists } from '../../orders/store/order-lists.ts';
import { limitsOf } from '../../platform/config/config.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import type { Authentication } from '../hooks/auth.ts';
import { component } from '../openapi/components.ts';
import { AFTER_READ, jsonResponse, linksTo } from '../openapi/responses.ts';
import { readCursor, writeCursor } from '../orders/list-cursor.ts';
import { nextCursor, OrderResponse } from '../schemas/documents.ts';
import { DEFAULT_PAGE_SIZE, ListQuery, periodOf } from '../schemas/list-query.ts';
import type { RouteContext } from './context.ts';

const OrderList = component(
  'OrderList',
  Type.Object({ orders: Type.Array(OrderResponse), nextCursor }),
);

/** `GET /orders`: lists and searches a tenant's own orders, or those of all tenants for an operator. */
export function addOrderListRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, config, pool, documents } = context;
  const lists = createOrderLists(pool, limitsOf(config));

  app.get(
    '/orders',
    {
      config: { access: 'anyone', spansTenants: false },
      schema: {
        operationId: 'listOrders',
        tags: ['orders'],
        summary: 'List orders, newest first',
        description:
          'A tenant sees its own orders, and an operator sees those that its token reaches. The steps of an open order may lag behind its workflow.',
        querystring: ListQuery,
        response: {
          200: jsonResponse('A page of orders.', OrderList, {
            links: linksTo(['readOrder', ...AFTER_READ], '/orders/0/orderId'),
          }),
        },
        problems: ['forbidden', 'not-found'],
      },
    },
    async (request) => {
      const { q, search, status, attention, userId, reference, tenant, cursor, limit } =
        request.query;
      const filter = {
        tenant: tenantToList(authentication, request, tenant),
        q,
        // An empty search box lists every order.
        search: search?.trim() === '' ? undefined : search,
        status,
        attention: attention === undefined ? undefined : attention === 'true',
        userId,
        reference,
        ...periodOf(request.query),
      };
      const after = cursor === undefined ? undefined : readCursor(cursor);
      const page = await lists.page(filter, after, Number(limit ?? DEFAULT_PAGE_SIZE));
      return {
        // Built from the rows, because a list must not query a workflow per order.
        orders: page.orders.map((row) => documentOfRow(documents, row)),
        nextCursor: page.next === undefined ? null : writeCursor(page.next),
      };
    },
  );
}

/** @returns undefined for the orders of all tenants. @throws Problem `forbidden` or `not-found`. */
function tenantToList(
  { operatorOf, reachOf }: Authentication,
  request: FastifyRequest,
  wanted: string | undefined,
): string | undefined {
  const own = reachOf(request);
  if (own === undefined || wanted === undefined || wanted === own) return own ?? wanted;
  if (operatorOf(request) !== undefined) {
    const detail = `This token reaches only the tenant "${own}".`;
    throw new Problem(PROTOCOL_PROBLEMS['not-found'], { detail });
  }
  throw new Problem(PROTOCOL_PROBLEMS.forbidden, {
    detail: 'A tenant’s token lists only its own orders. Remove the parameter tenant.',
  });
}
