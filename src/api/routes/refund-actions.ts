import { Type } from 'typebox';
import { isDashboardRefund, providerRefundsOf } from '../../domain/account/index.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { retryTerms } from '../../orders/store/refund-rows.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { targetOf } from '../../saga/internal/index.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { rejectCardData } from '../hooks/reject-card-data.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { liftForRetry } from '../orders/hold-rules.ts';
import { notStuck, resolveRefund, rowsOf } from '../orders/refund-resolves.ts';
import { invalid } from '../problems.ts';
import { closed, NoQuery, optional, text } from '../schemas/common.ts';
import { RefundResponse } from '../schemas/documents.ts';
import {
  ACTION_PROBLEMS,
  ACTION_STORED,
  AFTER_RESOLVE,
  OperatorBody,
  RESOLVE_EXAMPLE,
  RESOLVE_FIELDS,
  RETRY_EXAMPLE,
  RETRY_FIELDS,
} from '../schemas/operator-actions.ts';
import type { RouteContext } from './context.ts';
import { readRefund, RefundParams } from './refund-reads.ts';

const ActionBody = Type.Object(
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

const RetryBody = Type.Object(
  {
    ...ActionBody.properties,
    ...RETRY_FIELDS,
    inAdditionTo: optional(
      Type.Array(text(255, 'The provider’s id of a refund.', { examples: ['re_3Nx'] }), {
        maxItems: 1_000,
        description:
          'The refunds in `stoppedBy` that you have seen, if the customer is owed them and this one too. They never count as this refund’s money.',
      }),
    ),
    bulk: optional(
      Type.Boolean({
        description:
          'True if you retry many refunds without looking at each. Such a retry cannot have `inAdditionTo` or `liftHold`.',
      }),
    ),
  },
  { ...closed, examples: [RETRY_EXAMPLE] },
);

const ResolveBody = Type.Object(
  { ...ActionBody.properties, ...RESOLVE_FIELDS },
  { ...closed, examples: [RESOLVE_EXAMPLE] },
);

const DEFAULT_STEP = 'Without `step`, it acts on the stuck step.';

const ACTIONS = {
  retry: {
    operationId: 'retryRefund',
    summary: 'Retry a stuck refund now',
    description: `The call has the same key, so it cannot refund twice. It is not sent while the provider has a refund that was made there since the request, unless \`inAdditionTo\` names that. ${DEFAULT_STEP}`,
  },
  resolve: {
    operationId: 'resolveRefund',
    summary: 'Stop the stuck step of a refund, to settle it by other means',
    description: `${AFTER_RESOLVE} A repeat with the same token and \`why\` never acts on another step. ${DEFAULT_STEP} With \`paidOutside\`, it also settles a refund that has failed.`,
  },
};

/** Lets an operator retry or resolve a stuck refund. */
export function addRefundActionRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, refunds, readOrder, holds } = context;
  const schema = {
    tags: ['operators'],
    params: RefundParams,
    querystring: NoQuery,
    response: {
      202: jsonResponse(`${ACTION_STORED} Read the refund for its outcome.`, RefundResponse),
    },
  };
  const problems = [...ACTION_PROBLEMS, 'refund-not-stuck'];

  app.post(
    '/orders/:orderId/refunds/:refundId/retry',
    {
      config: { access: 'operator' },
      schema: { ...ACTIONS.retry, ...schema, body: RetryBody, problems },
      preValidation: rejectCardData(),
    },
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const refund = await readRefund(context, request);
      const operator = authentication.operatorOf(request) ?? '';
      const { step, why, who = operator, bulk, liftHold, inAdditionTo = [] } = request.body;
      if (bulk && (liftHold || inAdditionTo.length > 0))
        throw invalid(
          'body/bulk rules out liftHold and inAdditionTo, which are decisions about one refund.',
        );
      requireDashboardRefunds(order, inAdditionTo);
      const { row } = await rowsOf(context, order, refund);
      const command = { step, who, operator, why, terms: retryTerms(inAdditionTo) };
      if (targetOf(row.steps ?? [], { ...command, action: 'retry' }, 'state')?.name === 'refund') {
        const call = { orderId: order.id, sagaId: row.id };
        await liftForRetry(holds, call, row.hold, { operator, liftHold, notStuck });
      }
      if (!(await refunds.signalOperator(row, 'retry', command))) throw notStuck();
      return reply.code(202).send(refund);
    },
  );

  app.post(
    '/orders/:orderId/refunds/:refundId/resolve',
    {
      config: { access: 'operator' },
      schema: {
        ...ACTIONS.resolve,
        ...schema,
        body: ResolveBody,
        problems: [...problems, 'paid-outside-refused'],
      },
      preValidation: rejectCardData(),
    },
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const operator = authentication.operatorOf(request) ?? '';
      const { step, why, who = operator, paidOutside = false, liftHold = false } = request.body;
      const resolve = { step, who, operator, why, paidOutside, liftHold };
      const read = (): ReturnType<typeof readRefund> => readRefund(context, request);
      return reply.code(202).send(await resolveRefund(context, order, read, resolve));
    },
  );
}

/** A mistyped id would leave the refund stopped, without a word. */
function requireDashboardRefunds({ payment }: OrderRow, ids: readonly string[]): void {
  const known = providerRefundsOf(payment).filter(isDashboardRefund);
  const index = ids.findIndex((id) => !known.some((one) => one.id === id));
  if (index >= 0)
    throw invalid(
      `body/inAdditionTo/${index} is not a refund that was made at the provider for this order. Take the ids from the refund's stoppedBy.`,
    );
}
