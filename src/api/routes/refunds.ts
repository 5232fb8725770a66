import { isDeepStrictEqual } from 'node:util';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Static } from 'typebox';
import { refundIdOf, refundScopeOf } from '../../orders/bind-refunds.ts';
import { PlacedRefundSchema } from '../../orders/refund-schemas.ts';
import { addMoneyAction } from '../../orders/store/money-action-rows.ts';
import { withoutRefund } from '../../orders/store/order-rows.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { readIdempotencyKey } from '../../platform/http/idempotency-key.ts';
import { allowEmptyBody } from '../../platform/http/no-body.ts';
import { digestOf } from '../../saga/internal/index.ts';
import { wasNull } from '../hooks/clean-requests.ts';
import { rejectCardData } from '../hooks/reject-card-data.ts';
import { component } from '../openapi/components.ts';
import { REFUND_LOCATION } from '../openapi/headers.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { decisionsOfRefund } from '../money/refund-decisions.ts';
import { refundOf, whyNotRefundable } from '../money/refund-rules.ts';
import { invalid } from '../problems.ts';
import { NoQuery, OrderParams } from '../schemas/common.ts';
import { isShopId, requireDistinctSkus } from '../schemas/items.ts';
import { RefundBody } from '../schemas/refund.ts';
import type { RouteContext } from './context.ts';

const PlacedRefund = component('PlacedRefund', PlacedRefundSchema);

type RefundRequest = FastifyRequest<{
  Params: Static<typeof OrderParams>;
  Body: Static<typeof RefundBody>;
}>;

/** Refunds a confirmed order, for its tenant or for an operator. */
export function addRefundRoutes(app: HttpApp, context: RouteContext): void {
  app.post(
    '/orders/:orderId/refunds',
    {
      config: { access: 'anyone', requiresKey: true },
      schema: {
        operationId: 'refundOrder',
        tags: ['orders'],
        summary: 'Refund a confirmed order',
        description:
          'A key belongs to one order and never expires. The order keeps its status. A cancelled order with `money-kept` takes a refund too, without `restock`.',
        params: OrderParams,
        querystring: NoQuery,
        body: RefundBody,
        response: {
          201: jsonResponse('The refund has succeeded.', PlacedRefund, {
            headers: ['Location', 'Idempotent-Replayed?', 'Preference-Applied?'],
          }),
          202: jsonResponse(
            'The refund is pending, or needs an operator. Read it at `Location`.',
            PlacedRefund,
            {
              headers: ['Location', 'Retry-After', 'Preference-Applied?'],
            },
          ),
        },
        location: REFUND_LOCATION,
        problems: [
          'card-data-refused',
          'not-found',
          'request-in-progress',
          'engine-unavailable',
          'order-not-refundable',
          'order-disputed',
          'refund-exceeds-charge',
          'refund-not-owed',
          'refunds-not-supported',
          'restock-exceeds-order',
          'returns-not-supported',
          'refund-failed',
        ],
      },
      onRequest: allowEmptyBody,
      preValidation: [
        noBodyAsEmpty,
        rejectCardData(({ raw }) => readIdempotencyKey(raw), isShopId),
      ],
    },
    async (request, reply) => startRefund(context, request, reply),
  );
}

/** The new row reserves the amount and the units. It is written, and checked, in one transaction with the idempotency record. */
async function startRefund(
  context: RouteContext,
  request: RefundRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { authentication, readOrder, refunds, refundStore, mirror, payments, config } = context;
  const { reason, who, inAdditionTo = [], ...asked } = request.body;
  const operator = authentication.operatorOf(request);
  requireConsistent(request.body);
  const stored = await readOrder(request, request.params.orderId);
  const { tenant, id: orderId } = stored;
  const scope = refundScopeOf(orderId);
  const refundId = refundIdOf({ scope, keyDigest: digestOf(readIdempotencyKey(request.raw)) });
  const known = await refundStore.ofOrder(tenant, orderId);
  const earlier = known.find(({ id }) => id === refundId)?.input;
  // A client that got an error for an accepted refund would send it again under a new key.
  if (earlier === undefined) requireStatedAmount(request);
  const order = earlier === undefined ? await payments.current(stored) : stored;
  const refund = earlier ?? refundOf(refundId, asked, withoutRefund(order, known, refundId));
  const support = {
    hasRefunds: config.payments.capabilities.includes('refunds'),
    hasReturns: config.inventoryCapabilities.includes('returns'),
  };

  try {
    return await reply.startOnce(refunds, () => refund, {
      tenant,
      scope,
      columns: { request: { reason, who, replaces: asked.replaces, operator } },
      whileStuck: { needsAttention: true },
      admit: async (tx) => {
        const locked = await mirror.lockForRefund(tx, order, refundId);
        if (earlier === undefined && !isDeepStrictEqual(refundOf(refundId, asked, locked), refund))
          throw new RemainderChanged();
        const problem = whyNotRefundable(asked, refund, locked, support);
        if (problem !== undefined) throw problem;
        const by = {
          who: who ?? operator ?? tenant,
          ...(operator !== undefined && { operator }),
          why: reason ?? 'requested as other money',
        };
        for (const decision of decisionsOfRefund(locked, refundId, inAdditionTo, by))
          await addMoneyAction(tx, orderId, decision);
      },
    });
  } catch (error) {
    if (error instanceof RemainderChanged) return startRefund(context, request, reply);
    throw error;
  }
}

/** Another refund was added, or failed, between the read of what remains and the lock. Nothing was written. */
class RemainderChanged extends Error {}

function requireConsistent(body: RefundRequest['body']): void {
  const { amount, restock, items, replaces, inAdditionTo = [] } = body;
  requireDistinctSkus(items);
  if (replaces !== undefined && inAdditionTo.length > 0)
    throw invalid('body/inAdditionTo is not valid with replaces, which already says what it pays.');
  if (amount === 0 && replaces !== undefined)
    throw invalid('body/amount must be >= 1 with replaces.');
  if (restock === true) return;
  if (items !== undefined) throw invalid('body/items is valid only with "restock": true.');
  if (amount === 0) throw invalid('body/amount must be >= 1, unless "restock" is true.');
}

/**
 * JavaScript sends NaN as null, a lookup may find nothing, and a bug or a proxy can lose a body. None of these should refund
 * everything. Beside an amount, a null is only a field that the client has not set.
 */
function requireStatedAmount(request: RefundRequest): void {
  const { amount, items } = request.body;
  if (amount !== undefined) return;
  if (items !== undefined)
    throw invalid(
      'body/amount is required with items. Send the money for these units, or 0 for none.',
    );
  const advice = 'Send an amount, or {} to refund all that remains.';
  if (!hasBody(request)) throw invalid(`The body must not be empty. ${advice}`);
  if (wasNull(request, 'amount')) throw invalid(`body/amount must not be null. ${advice}`);
  const lost = ['replaces', 'items'].find((name) => wasNull(request, name));
  if (lost) throw invalid(`body/${lost} must not be null without an amount. ${advice}`);
}

const hasBody = ({ headers }: FastifyRequest): boolean => headers['content-type'] !== undefined;

/** Lets a request without a body reach the handler, because it may repeat a refund that was accepted. */
// oxlint-disable-next-line typescript/require-await -- async, like the hooks beside it
async function noBodyAsEmpty(request: FastifyRequest): Promise<void> {
  if (!hasBody(request)) request.body = {};
}
