import type { FastifyReply, FastifyRequest } from 'fastify';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import type { RefundDocument } from '../../orders/documents.ts';
import { documentOfRefund, refundDocuments } from '../../orders/refund-documents.ts';
import { debtIn } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { MAX_NEEDING_ATTENTION } from '../../orders/store/refunds.ts';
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
          'First come the stuck ones, which have `needsAttention`, and then the failed ones that still owe money or a restock. A tenant sees its own refunds, and an operator sees those that its token reaches.',
        querystring: NoQuery,
        response: {
          200: jsonResponse(
            'At most 100 such refunds. Of each kind, the oldest come first.',
            RefundList,
          ),
        },
      },
    },
    async (request) => {
      const tenant = authentication.reachOf(request);
      const [stuck, owed] = await Promise.all([
        stuckRefunds(context, tenant),
        owedRefunds(context, tenant),
      ]);
      // A refund can fail late while its restock is stuck.
      const others = owed.filter(({ needsAttention }) => !needsAttention);
      return { refunds: [...stuck, ...others].slice(0, MAX_NEEDING_ATTENTION) };
    },
  );
}

async function stuckRefunds(
  { refundStore, reader, documents }: RouteContext,
  tenant: string | undefined,
): Promise<RefundDocument[]> {
  const rows = await refundStore.needingAttention(tenant);
  const orders = await reader.readMany(rows.map(({ input }) => input.orderId));
  const byId = new Map(orders.map((order) => [order.id, order]));
  return rows.map((row) => documentOfRefund(documents, row, byId.get(row.input.orderId)));
}

async function owedRefunds(
  { refundStore, reader, documents }: RouteContext,
  tenant: string | undefined,
): Promise<RefundDocument[]> {
  const ids = await refundStore.owingOrders(tenant);
  const [orders, rows] = await Promise.all([reader.readMany(ids), refundStore.ofOrders(ids)]);
  const rowsByOrder = Map.groupBy(rows, ({ input }) => input.orderId);
  return orders
    .flatMap((order) =>
      refundDocuments(documents, order, rowsByOrder.get(order.id) ?? []).filter(({ refundId }) =>
        owesAnything(order, refundId),
      ),
    )
    .sort((one, other) => one.createdAt.localeCompare(other.createdAt));
}

const owesAnything = (order: OrderRow, refundId: string): boolean =>
  debtIn(order, refundId)?.state === 'failed' ||
  order.rejectedReturns.some((one) => one.refundId === refundId);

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
