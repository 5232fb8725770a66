import { Type } from 'typebox';
import { resolveWarning } from '../../orders/documents.js';
import type { HttpApp } from '../../platform/http/app.js';
import { Problem } from '../../platform/http/problem.js';
import { refundSaga } from '../../workflows/refund-saga.js';
import { rejectCardData } from '../hooks/reject-card-data.js';
import { jsonResponse } from '../openapi/responses.js';
import { API_PROBLEMS } from '../problems.js';
import { closed, NoQuery, optional } from '../schemas/common.js';
import { RefundResponse } from '../schemas/documents.js';
import {
  ACTION_PROBLEMS,
  ACTION_STORED,
  AFTER_RESOLVE,
  OperatorBody,
} from '../schemas/operator-actions.js';
import type { RouteContext } from './context.js';
import { readRefund, RefundParams } from './refund-reads.js';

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

const DEFAULT_STEP = 'Without `step`, it acts on the stuck step.';

const ACTIONS = {
  retry: {
    operationId: 'retryRefund',
    summary: 'Retry a stuck refund now',
    description: `The call has the same key, so it cannot refund twice. ${DEFAULT_STEP}`,
  },
  resolve: {
    operationId: 'resolveRefund',
    summary: 'Stop the stuck step of a refund, to settle it by other means',
    description: `${AFTER_RESOLVE} A repeat with the same token and \`why\` never acts on another step. ${DEFAULT_STEP}`,
  },
};

/** Lets an operator retry or resolve a stuck refund. */
export function addRefundActionRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, refunds, readOrder, payments } = context;

  for (const action of ['retry', 'resolve'] as const) {
    app.post(
      `/orders/:orderId/refunds/:refundId/${action}`,
      {
        config: { access: 'operator' },
        schema: {
          ...ACTIONS[action],
          tags: ['operators'],
          params: RefundParams,
          querystring: NoQuery,
          body: RefundActionBody,
          response: {
            202: jsonResponse(`${ACTION_STORED} Read the refund for its outcome.`, RefundResponse),
          },
          problems: [...ACTION_PROBLEMS, 'refund-not-stuck'],
        },
        preValidation: rejectCardData(),
      },
      async (request, reply) => {
        const stored = await readOrder(request, request.params.orderId);
        const order = action === 'resolve' ? await payments.current(stored) : stored;
        const refund = await readRefund(context, request);
        const row = { tenant: order.tenant, id: refund.refundId };
        const operator = authentication.operatorOf(request) ?? '';
        const { step, why, who = operator } = request.body;
        const isStuck = await refunds.signalOperator(row, action, { step, who, operator, why });
        if (!isStuck) throw new Problem(API_PROBLEMS['refund-not-stuck']);
        const isMoney = refund.steps.some(
          ({ name, state }) => name === 'refund' && state === 'stuck',
        );
        const warning = action === 'resolve' && isMoney && resolveWarning(order);
        return reply.code(202).send({ ...refund, ...(warning && { warning }) });
      },
    );
  }
}
