import { Type } from 'typebox';
import { documentOfRow } from '../../orders/documents.js';
import { createRedaction } from '../../orders/store/redaction.js';
import { limitsOf } from '../../platform/config.js';
import type { HttpApp } from '../../platform/http/app.js';
import { allowEmptyBody, emptyArrayAsNoBody } from '../../platform/http/no-body.js';
import { Problem } from '../../platform/http/problem.js';
import { jsonResponse } from '../openapi/responses.js';
import { API_PROBLEMS } from '../problems.js';
import { closed, NoQuery, OrderParams } from '../schemas/common.js';
import { OrderResponse } from '../schemas/documents.js';
import type { RouteContext } from './context.js';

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
          'Erases the user ID, reference, metadata, free text and payment tokens from the order, its refunds and its stored events, permanently. Amounts, items and the replay stay. The request is safe to repeat.',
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
