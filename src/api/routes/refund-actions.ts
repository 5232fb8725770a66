import { Type } from 'typebox';
import { resolveOf } from '../../domain/money-facts.js';
import type { Refunds } from '../../orders/bind-refunds.js';
import type { RefundDocument } from '../../orders/documents.js';
import type { PaymentRead } from '../../orders/mirror/payment-updates.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import { BULK_TERMS, moneyStepOf } from '../../orders/store/refund-rows.js';
import type { HttpApp } from '../../platform/http/app.js';
import { Problem } from '../../platform/http/problem.js';
import { isFinal, isSettled } from '../../saga/model/index.js';
import { refundSaga } from '../../workflows/refund-saga.js';
import { rejectCardData } from '../hooks/reject-card-data.js';
import { jsonResponse } from '../openapi/responses.js';
import {
  isAsStored,
  NO_MONEY,
  refusePaidOutside,
  termsFor,
  whyNotFailedRefund,
  whyNotStuckRefund,
} from '../orders/resolve-rules.js';
import { refundWarning, warningField } from '../orders/resolve-warnings.js';
import { API_PROBLEMS } from '../problems.js';
import { closed, NoQuery, optional } from '../schemas/common.js';
import { RefundResponse } from '../schemas/documents.js';
import {
  ACTION_PROBLEMS,
  ACTION_STORED,
  AFTER_RESOLVE,
  OperatorBody,
  RESOLVE_FIELDS,
} from '../schemas/operator-actions.js';
import type { RouteContext } from './context.js';
import { readRefund, RefundParams } from './refund-reads.js';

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
    bulk: optional(
      Type.Boolean({
        description:
          'True if you retry many refunds without looking at each. Such a retry never sends a refund that may be a duplicate.',
      }),
    ),
  },
  closed,
);

const ResolveBody = Type.Object({ ...ActionBody.properties, ...RESOLVE_FIELDS }, closed);

const DEFAULT_STEP = 'Without `step`, it acts on the stuck step.';

const ACTIONS = {
  retry: {
    operationId: 'retryRefund',
    summary: 'Retry a stuck refund now',
    description: `The call has the same key, so it cannot refund twice. If the refund’s \`warning\` names a refund that was made at the provider, a retry without \`bulk\` pays the customer both. ${DEFAULT_STEP}`,
  },
  resolve: {
    operationId: 'resolveRefund',
    summary: 'Stop the stuck step of a refund, to settle it by other means',
    description: `${AFTER_RESOLVE} A repeat with the same token and \`why\` never acts on another step. ${DEFAULT_STEP} With \`paidOutside\`, it also settles a refund that has failed.`,
  },
};

/** Lets an operator retry or resolve a stuck refund. */
export function addRefundActionRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, refunds, readOrder, payments } = context;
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
      const { tenant } = await readOrder(request, request.params.orderId);
      const refund = await readRefund(context, request);
      const operator = authentication.operatorOf(request) ?? '';
      const { step, why, who = operator, bulk } = request.body;
      const command = { step, who, operator, why, ...(bulk && { terms: BULK_TERMS }) };
      if (!(await refunds.signalOperator({ tenant, id: refund.refundId }, 'retry', command)))
        throw notStuck();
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
      const read = await payments.tryRead(await readOrder(request, request.params.orderId));
      const { order } = read;
      const refund = await readRefund(context, request);
      const operator = authentication.operatorOf(request) ?? '';
      const { step, why, who = operator, paidOutside = false } = request.body;
      if (paidOutside && (step === 'restock' || refund.amount === 0))
        refusePaidOutside(order, NO_MONEY);
      const by = { who, operator, why, terms: termsFor(read, paidOutside) };
      if (paidOutside && refund.status === 'failed') {
        const settled = await context.mirror.settleRefund(order, refund, by, requireSettleable);
        return reply.code(202).send({ ...settled, ...warningField(read, refund.warning) });
      }
      const resolved = await resolveStuck(context, read, refund, { ...by, step }, paidOutside);
      return reply.code(202).send(resolved);
    },
  );
}

function requireSettleable(order: OrderRow, refund: RefundDocument): void {
  if (refund.status !== 'failed') throw notStuck();
  refusePaidOutside(order, whyNotFailedRefund(order, refund));
}

async function resolveStuck(
  { refunds, refundStore }: RouteContext,
  read: PaymentRead,
  // eslint-disable-next-line @typescript-eslint/no-unused-vars -- the resolve has a warning of its own
  { warning: outdated, ...refund }: RefundDocument,
  command: Parameters<Refunds['signalOperator']>[2],
  paidOutside: boolean,
): Promise<RefundDocument> {
  const { order } = read;
  const { tenant } = order;
  const { refundId: id } = refund;
  const before = (await refundStore.ofOrder(tenant, order.id)).find((one) => one.id === id);
  if (before === undefined) throw notStuck();
  const money = moneyStepOf(before);
  const isMoney = refund.amount > 0 && (money === undefined || !isSettled(money, 'state'));
  if (paidOutside && resolveOf(money) === undefined) {
    if (isFinal(before.status)) throw notStuck();
    refusePaidOutside(order, isMoney ? whyNotStuckRefund(order, before) : NO_MONEY);
  }
  const step = paidOutside ? 'refund' : command.step;
  if (!(await refunds.signalOperator({ tenant, id }, 'resolve', { ...command, step })))
    throw notStuck();
  if (!isMoney || step === 'restock') return refund;

  const rows = await refundStore.ofOrder(tenant, order.id);
  const after = rows.find((one) => one.id === id);
  if (!isAsStored(resolveOf(after && moneyStepOf(after)), paidOutside)) throw notStuck();
  return { ...refund, ...warningField(read, refundWarning(order, rows, before)) };
}

const notStuck = (): Problem => new Problem(API_PROBLEMS['refund-not-stuck']);
