import type { FastifyReply } from 'fastify';
import type { Orders } from '../../orders/bind-orders.js';
import { pendingResponse } from '../../orders/responses.js';
import { RETRY_AFTER_SECONDS } from '../../platform/http/app.js';
import type { HttpApp } from '../../platform/http/app.js';
import { forgetTypeOfNoBody } from '../../platform/http/no-body.js';
import { Problem } from '../../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.js';
import { isEngineUnavailable } from '../../saga/client/index.js';
import type { SagaRow } from '../../saga/postgres/index.js';
import type { OrderNotes } from '../../orders/store/order-notes.js';
import type { Authentication } from '../hooks/auth.js';
import { API_PROBLEMS } from '../problems.js';
import type { ReadOrder } from '../orders/read-order.js';
import { refuseCardData } from '../hooks/reject-card-data.js';
import { CancelBody, NoQuery, OrderParams, UndoBody } from '../schemas/common.js';

const WHOSE_KEY =
  'The key of this order was used before, and may still belong to the earlier order. Repeat the request that placed the order, with the same key, after the time in Retry-After: its response names the right order.';

export interface OrderActionDependencies {
  readonly authentication: Authentication;
  readonly orders: Orders;
  readonly readOrder: ReadOrder;
  readonly notes: OrderNotes;
}

/** `POST /orders/{orderId}/cancel`, and for operators `…/undo/retry` and `…/undo/resolve`. */
export function addOrderActionRoutes(app: HttpApp, dependencies: OrderActionDependencies): void {
  const { authentication, orders, readOrder, notes } = dependencies;

  app.post(
    '/orders/:orderId/cancel',
    {
      schema: { params: OrderParams, querystring: NoQuery, body: CancelBody },
      onRequest: [authentication.requireAnyone, forgetTypeOfNoBody],
      preValidation: refuseCardData(),
    },
    async (request, reply) => {
      const row = await readOrder(request, request.params.orderId);
      const [operator, who] = [authentication.operatorOf(request), request.body?.who];
      if (operator ?? who)
        await notes.noteCanceller(row, { ...(operator && { operator }), ...(who && { who }) });
      return cancel(orders, row, reply);
    },
  );

  for (const action of ['retry', 'resolve'] as const) {
    app.post(
      `/orders/:orderId/undo/${action}`,
      {
        schema: { params: OrderParams, querystring: NoQuery, body: UndoBody },
        onRequest: authentication.requireOperator,
        preValidation: refuseCardData(),
      },
      async (request, reply) => {
        const { orderId } = request.params;
        const row = await readOrder(request, orderId);
        const operator = authentication.operatorOf(request) ?? '';
        const { step, why, who = operator } = request.body;
        const isStuck = await orders.signalOperator(row, action, { step, who, operator, why });
        if (!isStuck) throw new Problem(API_PROBLEMS['undo-not-stuck'], { members: { orderId } });
        return reply.code(202).send(stateOf(row));
      },
    );
  }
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
    throw new Problem(API_PROBLEMS['order-not-cancellable'], { members: { orderId } });
  }
  return reply
    .code(202)
    .headers(pendingResponse(orderId, row.workflowId).headers)
    .send(stateOf(row));
}

const unknownOrder = (orderId: string, cause: unknown): Problem =>
  new Problem(API_PROBLEMS['engine-unavailable'], {
    detail: WHOSE_KEY,
    members: { orderId },
    headers: { location: `/orders/${orderId}`, 'retry-after': String(RETRY_AFTER_SECONDS) },
    cause,
  });

/** Like every 202, it says only `processing`, unless the order has ended. */
function stateOf({ id, workflowId, status }: SagaRow) {
  return {
    orderId: id,
    sagaId: workflowId,
    status: status === 'cancelled' ? status : 'processing',
  };
}
