import type { FastifyReply } from 'fastify';
import { Type } from 'typebox';
import type { Orders } from '../../orders/bind-orders.ts';
import { pendingResponse } from '../../orders/responses.ts';
import { createOrderNotes } from '../../orders/store/order-notes.ts';
import { RETRY_AFTER_SECONDS } from '../../platform/http/app.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { allowEmptyBody, emptyArrayAsNoBody } from '../../platform/http/no-body.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { isEngineUnavailable } from '../../saga/internal/temporal.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import { rejectCardData } from '../hooks/reject-card-data.ts';
import { REQUEST_HEADERS } from '../openapi/headers.ts';
import { orderResponse } from '../openapi/responses.ts';
import { API_PROBLEMS } from '../problems.ts';
import { AcceptedRequest, stateOf } from '../schemas/accepted-request.ts';
import { NoQuery, OrderParams, Who } from '../schemas/common.ts';
import type { RouteContext } from './context.ts';

const SHARED_KEY_DETAIL =
  'The key of this order was used before, and may still belong to the earlier order. Repeat the request that placed the order, with the same key, after the time in Retry-After: its response names the right order.';

/** The body of a cancel, which may be left out. */
const CancelBody = Type.Unsafe<null | undefined | { readonly who?: string }>({
  type: ['object', 'null'],
  properties: { who: Who },
  additionalProperties: false,
});

/** `POST /orders/{orderId}/cancel`. */
export function addOrderCancelRoute(app: HttpApp, context: RouteContext): void {
  const { authentication, orders, readOrder, pool } = context;
  const notes = createOrderNotes(pool);

  app.post(
    '/orders/:orderId/cancel',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'cancelOrder',
        tags: ['orders'],
        summary: 'Cancel an order',
        description:
          'The order is compensated and ends `cancelled`, unless it is confirmed first. The request is safe to repeat. The body `{"who": …}` is optional.',
        params: OrderParams,
        querystring: NoQuery,
        headerParameters: [REQUEST_HEADERS.IgnoredIdempotencyKey],
        body: CancelBody,
        documentedBody: null,
        response: {
          202: orderResponse(
            'The cancel is accepted. Read the order for its outcome.',
            AcceptedRequest,
            'processing',
            ['Location', 'Retry-After'],
          ),
        },
        problems: ['card-data-refused', 'not-found', 'order-not-cancellable', 'engine-unavailable'],
      },
      onRequest: allowEmptyBody,
      preValidation: [emptyArrayAsNoBody, rejectCardData()],
    },
    async (request, reply) => {
      const row = await readOrder(request, request.params.orderId);
      const [operator, who] = [authentication.operatorOf(request), request.body?.who];
      if (operator ?? who)
        await notes.noteCanceller(row, { ...(operator && { operator }), ...(who && { who }) });
      return cancel(orders, row, reply);
    },
  );
}

/** Stores the request first, so that the reconciler sends the cancel again if it gets lost. */
async function cancel(
  orders: Orders,
  { tenant, id: orderId }: SagaRow,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { store } = orders.options;
  await store.requestCancel(tenant, orderId);
  const order = await store.read(tenant, orderId);
  if (order === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  await orders.recover(order).catch(async (err: unknown) => {
    if (!isEngineUnavailable(err)) throw err;
    // If a key has had several orders, only Temporal knows which one is real.
    if (await store.sharesKey(order)) throw unknownOrder(orderId, err);
    reply.log.warn({ err, orderId }, 'a cancel is stored and will be sent later');
  });
  const row = await store.read(tenant, orderId);
  if (row === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  if (row.status === 'confirmed') {
    throw new Problem(API_PROBLEMS['order-not-cancellable'], { fields: { orderId } });
  }
  return reply
    .code(202)
    .headers(pendingResponse(orderId, row.workflowId).headers)
    .send(stateOf(row));
}

const unknownOrder = (orderId: string, cause: unknown): Problem =>
  new Problem(API_PROBLEMS['engine-unavailable'], {
    detail: SHARED_KEY_DETAIL,
    fields: { orderId },
    headers: { location: `/orders/${orderId}`, 'retry-after': String(RETRY_AFTER_SECONDS) },
    cause,
  });
