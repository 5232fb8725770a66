import type { FastifyReply, FastifyRequest } from 'fastify';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.js';
import type { Refund } from '../../domain/refund.js';
import type { Orders } from '../../orders/bind-orders.js';
import { refundIdOf, refundScopeOf } from '../../orders/bind-refunds.js';
import type { Refunds } from '../../orders/bind-refunds.js';
import { documentOfRefund } from '../../orders/documents.js';
import type { TemporalUi } from '../../orders/documents.js';
import type { HttpApp } from '../../platform/http/app.js';
import { readIdempotencyKey } from '../../platform/http/idempotency-key.js';
import { forgetTypeOfNoBody } from '../../platform/http/no-body.js';
import { Problem } from '../../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.js';
import { digestOf } from '../../saga/client/index.js';
import type { RefundRow } from '../../orders/store/refund-rows.js';
import type { RefundStore } from '../../orders/store/refunds.js';
import { refundSaga } from '../../workflows/refund-saga.js';
import type { Authentication } from '../hooks/auth.js';
import { requireKey } from './orders.js';
import { API_PROBLEMS } from '../problems.js';
import type { ReadOrder } from '../orders/read-order.js';
import { remainderOf, whyNotRefundable } from '../refund-rules.js';
import { refuseCardData } from '../hooks/reject-card-data.js';
import { closed, NoQuery, OperatorBody, optional, OrderParams, text, Who } from '../schemas/common.js';

const RefundBody = Type.Object(
  {
    amount: optional(
      Type.Integer({
        minimum: 1,
        maximum: LARGEST_AMOUNT,
        format: 'int64',
        description: 'Minor units. Default: all that has not been refunded.',
      }),
    ),
    reason: optional(
      text(ORDER_LIMITS.whyLength, 'Kept with the refund, and not sent to the provider.'),
    ),
    restock: optional(
      Type.Boolean({
        description: 'Release the order’s items. Valid only if nothing remains charged afterwards.',
      }),
    ),
    who: Who,
  },
  closed,
);

const RefundActionBody = Type.Object(
  {
    step: optional(
      Type.Unsafe<string>({
        type: 'string',
        enum: Object.keys(refundSaga.steps),
        description:
          'Default: the stuck step. A repeat of an earlier resolve, with the same token and `why`, never acts on another step.',
      }),
    ),
    ...OperatorBody.properties,
  },
  closed,
);

const RefundParams = Type.Object({ orderId: Type.String(), refundId: Type.String() });

type RefundRequest = FastifyRequest<{
  Params: Static<typeof OrderParams>;
  Body: Static<typeof RefundBody>;
}>;

export interface RefundRouteDependencies {
  readonly authentication: Authentication;
  readonly readOrder: ReadOrder;
  readonly orders: Orders;
  readonly refunds: Refunds;
  readonly refundStore: RefundStore;
  readonly documents: TemporalUi;
  /** Whether the payment service has the capability `refunds`. */
  readonly isSupported: boolean;
}

/** Refunds of confirmed orders, for their tenant and for operators. */
export function addRefundRoutes(app: HttpApp, dependencies: RefundRouteDependencies): void {
  const { authentication, readOrder, refunds, refundStore, documents } = dependencies;
  const { requireAnyone, requireOperator, operatorOf, tenantOf } = authentication;
  const listOf = (rows: readonly RefundRow[]) => ({
    refunds: rows.map((row) => documentOfRefund(documents, row)),
  });

  app.post(
    '/orders/:orderId/refunds',
    {
      schema: { params: OrderParams, querystring: NoQuery, body: RefundBody },
      onRequest: [requireAnyone, requireKey, forgetTypeOfNoBody],
      preValidation: [noBodyAsEmpty, refuseCardData(({ raw }) => readIdempotencyKey(raw))],
    },
    (request, reply) => startRefund(dependencies, request, reply),
  );

  app.get(
    '/orders/:orderId/refunds',
    { schema: { params: OrderParams, querystring: NoQuery }, onRequest: requireAnyone },
    async (request) => listOf(await refundsOf(request, request.params.orderId)),
  );

  app.get(
    '/orders/:orderId/refunds/:refundId',
    { schema: { params: RefundParams, querystring: NoQuery }, onRequest: requireAnyone },
    async (request) => documentOfRefund(documents, await readRefund(request, request.params)),
  );

  app.get(
    '/refunds/needing-attention',
    { schema: { querystring: NoQuery }, onRequest: requireAnyone },
    async (request) =>
      listOf(
        await refundStore.needingAttention(operatorOf(request) ? undefined : tenantOf(request)),
      ),
  );

  for (const action of ['retry', 'resolve'] as const) {
    app.post(
      `/orders/:orderId/refunds/:refundId/${action}`,
      {
        schema: { params: RefundParams, querystring: NoQuery, body: RefundActionBody },
        onRequest: requireOperator,
        preValidation: refuseCardData(),
      },
      async (request, reply) => {
        const row = await readRefund(request, request.params);
        const operator = operatorOf(request) ?? '';
        const { step, why, who = operator } = request.body;
        const isStuck = await refunds.signalOperator(row, action, { step, who, operator, why });
        if (!isStuck) throw new Problem(API_PROBLEMS['refund-not-stuck']);
        return reply.code(202).send(documentOfRefund(documents, row));
      },
    );
  }

  async function refundsOf(request: FastifyRequest, orderId: string): Promise<RefundRow[]> {
    const { tenant, id } = await readOrder(request, orderId);
    return refundStore.ofOrder(tenant, id);
  }

  async function readRefund(
    request: FastifyRequest,
    params: Static<typeof RefundParams>,
  ): Promise<RefundRow> {
    const row = (await refundsOf(request, params.orderId)).find(({ id }) => id === params.refundId);
    if (row === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
    return row;
  }
}

/** The new row reserves the amount. It is written, and checked, in one transaction with the idempotency record. */
async function startRefund(
  dependencies: RefundRouteDependencies,
  request: RefundRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { authentication, readOrder, orders, refunds, refundStore, isSupported } = dependencies;
  const { amount, reason, restock = false, who } = request.body;
  const order = await readOrder(request, request.params.orderId);
  const { tenant, id: orderId } = order;
  const scope = refundScopeOf(orderId);
  const refundId = refundIdOf({ scope, keyDigest: digestOf(readIdempotencyKey(request.raw)) });
  const known = await refundStore.ofOrder(tenant, orderId);
  const earlier = known.find(({ id }) => id === refundId)?.input;
  const refund: Refund = earlier ?? {
    ...{ refundId, orderId, currency: order.input.currency, restock },
    amountMinor: amount ?? remainderOf(order, known),
  };
  const isRemainder = earlier === undefined && amount === undefined;
  const support = { isSupported, isUpgraded: !(await orders.options.legacy?.isRequired()) };

  try {
    return await reply.startOnce(refunds, () => refund, {
      tenant,
      scope,
      columns: { request: { reason, who, operator: authentication.operatorOf(request) } },
      admit: async (tx) => {
        const all = await refundStore.lockOfOrder(tx, tenant, orderId);
        const others = all.filter(({ id }) => id !== refundId);
        if (isRemainder && remainderOf(order, others) !== refund.amountMinor)
          throw new RemainderChanged();
        const problem = whyNotRefundable(refund, order, others, support);
        if (problem !== undefined) throw problem;
      },
    });
  } catch (error) {
    if (error instanceof RemainderChanged) return startRefund(dependencies, request, reply);
    throw error;
  }
}

/** Another refund was added, or failed, between the read of the remainder and the lock. Nothing was written. */
class RemainderChanged extends Error {}

// eslint-disable-next-line @typescript-eslint/require-await -- async, like the hooks beside it
async function noBodyAsEmpty(request: FastifyRequest): Promise<void> {
  if (request.headers['content-type'] === undefined) request.body = {};
}
