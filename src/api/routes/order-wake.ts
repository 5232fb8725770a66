import { Type } from 'typebox';
import { oneOf, orderId, sagaId } from '../../orders/schema-parts.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { allowEmptyBody } from '../../platform/http/no-body.ts';
import { isEngineUnavailable } from '../../saga/internal/temporal.ts';
import { SAGA_STATUSES } from '../../saga/model/index.ts';
import { component } from '../openapi/components.ts';
import { orderResponse } from '../openapi/responses.ts';
import { NoQuery, OrderParams } from '../schemas/common.ts';
import type { RouteContext } from './context.ts';

const WokenOrder = component(
  'WokenOrder',
  Type.Object({ orderId, sagaId, status: oneOf(SAGA_STATUSES, 'The status before the wake.') }),
);

/** `POST /orders/{orderId}/wake`. */
export function addOrderWakeRoute(app: HttpApp, { orders, readOrder }: RouteContext): void {
  app.post(
    '/orders/:orderId/wake',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'wakeOrder',
        tags: ['orders'],
        summary: 'Wake a waiting order',
        description:
          'The order repeats the call that it waits for, and the service’s response decides. An order that does not wait is left alone. The request is safe to repeat without limit: the API may drop a repeat, and the order’s own polls then end the wait.',
        params: OrderParams,
        querystring: NoQuery,
        response: {
          202: orderResponse('Read the order for its outcome.', WokenOrder, 'processing'),
        },
        problems: ['not-found'],
      },
      onRequest: allowEmptyBody,
    },
    async (request, reply) => {
      const { tenant, id, workflowId, status } = await readOrder(request, request.params.orderId);
      await orders.wake(tenant, id).catch((err: unknown) => {
        if (!isEngineUnavailable(err)) throw err;
        reply.log.warn({ err, orderId: id }, 'could not wake an order; it waits for its next poll');
      });
      return reply.code(202).send({ orderId: id, sagaId: workflowId, status });
    },
  );
}
