import { Type } from 'typebox';
import { documentOfRow } from '../../orders/documents.ts';
import { createRedaction } from '../../orders/store/redaction.ts';
import { limitsOf } from '../../platform/config/config.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { allowEmptyBody, emptyArrayAsNoBody } from '../../platform/http/no-body.ts';
import { Problem } from '../../platform/http/problem.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { API_PROBLEMS } from '../problems.ts';
import { closed, NoQuery, OrderParams } from '../schemas/common.ts';
import { OrderResponse } from '../schemas/documents.ts';
import type { RouteContext } from './context.ts';

/** `POST /orders/{orderId}/redact` */
export function addOrderRedactionRoute(app: HttpApp, context: RouteContext): void {
  const { readOrder, documents, pool, config } = context;
  const redaction = createRedaction(pool, limitsOf(config));

  app.post(
    '/orders/:orderId/redact',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'redactOrder',
        tags: ['orders'],
        summary: 'Erase the personal fields of a finished order',
        description:
          'Permanently erases the personal fields of the order, its refunds and its stored events. These are the user ID, reference, description, metadata, payment token and customer, return URL and the text of keys. It also erases refund reasons, the `who` and `why` of operator actions, error messages, steps’ `details` and the responses of webhook receivers. The order and its refunds must be finished, and need no operator. Amounts, items and the replay stay. The request is safe to repeat.',
        params: OrderParams,
        querystring: NoQuery,
        body: Type.Unsafe<unknown>({ type: ['object', 'null'], ...closed }),
        documentedBody: null,
        response: { 200: jsonResponse('The redacted order.', OrderResponse) },
        problems: ['not-found', 'order-not-finished'],
      },
      onRequest: allowEmptyBody,
      preValidation: emptyArrayAsNoBody,
    },
    async (request) => {
      const { tenant, id: orderId } = await readOrder(request, request.params.orderId);
      if (!(await redaction.redact({ tenant, id: orderId })))
        throw new Problem(API_PROBLEMS['order-not-finished']);
      return documentOfRow(documents, await readOrder(request, orderId));
    },
  );
}
