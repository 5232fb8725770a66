import type { FastifyReply, FastifyRequest } from 'fastify';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import type { RefundDocument } from '../../orders/documents.ts';
import { documentOfRefund, refundDocuments } from '../../orders/refund-documents.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { createWaiting, readPreference } from '../../saga/internal/index.ts';
import { component } from '../openapi/components.ts';
import { REQUEST_HEADERS } from '../openapi/headers.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { NoQuery, OrderParams } from '../schemas/common.ts';
import { RefundResponse } from '../schemas/documents.ts';
import type { RouteContext } from './context.ts';

export const RefundParams = Type.Object({ orderId: Type.String(), refundId: Type.String() });

const RefundList = component('RefundList', Type.Object({ refunds: Type.Array(RefundResponse) }));

/** Reads and lists refunds, for their tenant and for operators. */
export function addRefundReadRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, readOrder, refundStore, documents, refunds, outcomes } = context;
  const untilStored = createWaiting(context.draining);

  app.get(
    '/orders/:orderId/refunds',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'listRefunds',
        tags: ['orders'],
        summary: 'List an order’s refunds, oldest first',
        description:
          'A cancelled order’s automatic refund is listed only if it is pending or has failed. If a resolve takes a part of a refund that was made at the provider, that part is listed and announced as the resolved refund. Only the rest is a refund of its own. Its webhook waits until the unsent refunds that it has stopped have ended.',
        params: OrderParams,
        querystring: NoQuery,
        response: {
          200: jsonResponse(
            'All refunds of the order, also those made at the provider.',
            RefundList,
          ),
        },
        problems: ['not-found'],
      },
    },
    async (request) => {
      const order = await readOrder(request, request.params.orderId);
      const rows = await refundStore.ofOrder(order.tenant, order.id);
      return { refunds: refundDocuments(documents, order, rows) };
    },
  );

  app.get(
    '/orders/:orderId/refunds/:refundId',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'readRefund',
        tags: ['orders'],
        summary: 'Read a refund',
        description:
          'With `Prefer: wait=N`, the request waits for a pending refund to end. A refund that was made at the provider is returned at once.',
        params: RefundParams,
        querystring: NoQuery,
        headerParameters: [REQUEST_HEADERS.Prefer],
        response: {
          200: jsonResponse('The refund.', RefundResponse, { headers: ['Preference-Applied?'] }),
        },
        problems: ['not-found'],
      },
    },
    async (request, reply) => {
      const refund = await readRefund(context, request);
      const preference = readPreference([request.headers['prefer'] ?? []].flat().join(', '));
      if (refund.status !== 'pending' || !preference?.waitSeconds) return refund;
      const { tenant } = await readOrder(request, refund.orderId);
      const saga = await refunds.options.store.read(tenant, refund.refundId);
      // A refund that was made at the provider has no saga to wait for.
      if (saga?.record === undefined) return refund;
      await untilStored(
        { feed: outcomes, records: refunds.options.store.records },
        { ...saga.record, workflowId: saga.workflowId },
        undefined,
        preference.waitSeconds,
        whenClosed(reply),
      );
      reply.header('preference-applied', preference.applied);
      return readRefund(context, request);
    },
  );

  app.get(
    '/refunds/needing-attention',
    {
      config: { access: 'anyone', spansTenants: false },
      schema: {
        operationId: 'listStuckRefunds',
        tags: ['operators'],
        summary: 'List the refunds that need an operator',
        description:
          'A tenant sees its own refunds, and an operator sees those that its token reaches.',
        querystring: NoQuery,
        response: { 200: jsonResponse('The oldest 100 such refunds.', RefundList) },
      },
    },
    async (request) => {
      const rows = await refundStore.needingAttention(authentication.reachOf(request));
      const orders = await context.reader.readMany(rows.map(({ input }) => input.orderId));
      const byId = new Map(orders.map((order) => [order.id, order]));
      return {
        refunds: rows.map((row) => documentOfRefund(documents, row, byId.get(row.input.orderId))),
      };
    },
  );
}

/** Aborts if the client disconnects. */
function whenClosed({ raw }: FastifyReply): AbortSignal {
  const closed = new AbortController();
  if (raw.destroyed) closed.abort();
  raw.once('close', () => closed.abort());
  return closed.signal;
}

/** @throws Problem `not-found` */
export async function readRefund(
  { readOrder, refundStore, documents }: RouteContext,
  request: FastifyRequest<{ Params: Static<typeof RefundParams> }>,
): Promise<RefundDocument> {
  const { orderId, refundId } = request.params;
  const order = await readOrder(request, orderId);
  const rows = await refundStore.ofOrder(order.tenant, order.id);
  const all = refundDocuments(documents, order, rows, { withCompensation: true });
  const refund = all.find((one) => one.refundId === refundId);
  if (refund === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  return refund;
}
