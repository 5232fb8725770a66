import { Type } from 'typebox';
import { formatMoney } from '../../domain/money.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { isDashboardRefund } from '../../domain/payment-view.ts';
import type { RefundDocument } from '../../orders/documents.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { targetOf } from '../../saga/internal/index.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { liftForRetry } from '../money/hold-rules.ts';
import { notStuck, refundRequest, resolveRefund, rowOf } from '../money/refund-resolves.ts';
import { API_PROBLEMS, invalid } from '../problems.ts';
import { closed, optional } from '../schemas/common.ts';
import { RefundResponse } from '../schemas/documents.ts';
import {
  ACTION_STORED,
  AFTER_RESOLVE,
  operatorAction,
  OperatorBody,
  refundIds,
  requireCheckedAmount,
  RESOLVE_EXAMPLE,
  RESOLVE_FIELDS,
  resolverOf,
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
    inAdditionTo: refundIds(
      'The refunds in `stoppedBy` that you have seen, if the customer is owed them and this one too. They never count as this refund’s money.',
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
  {
    ...ActionBody.properties,
    ...RESOLVE_FIELDS,
    inAdditionTo: refundIds(
      'The refunds in `stoppedBy` that are other money. A resolve counts all others as this refund’s.',
    ),
  },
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
    description: `${AFTER_RESOLVE} A repeat with the same token and \`why\` never acts on another step. ${DEFAULT_STEP} With \`paidOutside\`, it also settles what a failed refund still owes.`,
  },
};

/** Lets an operator retry or resolve a stuck refund. */
export function addRefundActionRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, refunds, readOrder } = context;
  const schema = {
    params: RefundParams,
    response: {
      202: jsonResponse(`${ACTION_STORED} Read the refund for its outcome.`, RefundResponse),
    },
  };
  const problems = ['refund-not-stuck'];

  app.post(
    '/orders/:orderId/refunds/:refundId/retry',
    operatorAction({
      ...ACTIONS.retry,
      ...schema,
      body: RetryBody,
      problems: [...problems, 'retry-refused'],
    }),
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const refund = await readRefund(context, request);
      const by = resolverOf(authentication.operatorOf(request), request.body);
      const { step, bulk, liftHold = false, inAdditionTo = [] } = request.body;
      if (bulk && (liftHold || inAdditionTo.length > 0))
        throw invalid(
          'body/bulk rules out liftHold and inAdditionTo, which are decisions about one refund.',
        );
      requireDashboardRefunds(order, inAdditionTo);
      const asked = refundRequest(order, refund, by, liftHold);
      const row = await rowOf(context, asked);
      // What its hold has declared to be other money stays so.
      const named = new Set([...(row.hold?.inAdditionTo ?? []), ...inAdditionTo]);
      const command = { step, ...by, terms: { inAdditionTo: [...named] } };
      if (targetOf(row.steps ?? [], { ...command, action: 'retry' }, 'state')?.name === 'refund') {
        if (row.hold ? liftHold : inAdditionTo.length > 0) requireSendable(refund, inAdditionTo);
        await liftForRetry(context, asked, row.hold);
      }
      if (!(await refunds.signalOperator(row, 'retry', command))) throw notStuck();
      return reply.code(202).send(refund);
    },
  );

  app.post(
    '/orders/:orderId/refunds/:refundId/resolve',
    operatorAction({
      ...ACTIONS.resolve,
      ...schema,
      body: ResolveBody,
      problems: [...problems, 'paid-outside-refused'],
    }),
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const {
        step,
        amount,
        inAdditionTo = [],
        paidOutside = false,
        liftHold = false,
      } = request.body;
      requireCheckedAmount(request);
      requireDashboardRefunds(order, inAdditionTo);
      const read = (): ReturnType<typeof readRefund> => readRefund(context, request);
      const by = resolverOf(authentication.operatorOf(request), request.body);
      const asked = refundRequest(order, await read(), by, liftHold);
      const resolve = { step, paidOutside, amount, inAdditionTo };
      return reply.code(202).send(await resolveRefund(context, asked, resolve, read));
    },
  );
}

/** A mistyped id would leave the refund stopped, without a word. */
function requireDashboardRefunds({ allocation }: OrderRow, ids: readonly string[]): void {
  const known = allocation.reported.filter(isDashboardRefund);
  const index = ids.findIndex((id) => !known.some((one) => one.id === id));
  if (index >= 0)
    throw invalid(
      `body/inAdditionTo/${index} is not a refund that was made at the provider for this order. Take the ids from the refund's stoppedBy.`,
    );
}

/**
 * A retry sends the whole refund or nothing. With $9 of a held $10 paid, lifting the hold makes it $19 in all.
 *
 * @throws Problem if the refund does not fit, or if a lift has not named what the provider has paid.
 */
function requireSendable(
  { orderId, currency, debt }: RefundDocument,
  named: readonly string[],
): void {
  if (debt?.state !== 'stuck' && debt?.state !== 'held') return;
  const refused = (reason: string): Problem =>
    new Problem(API_PROBLEMS['retry-refused'], {
      detail: `Nothing was sent. ${reason}`,
      fields: { orderId },
    });
  const { stop, state, actions } = debt;
  const whole = formatMoney(debt.amount, currency);
  if (!actions.includes('retry'))
    throw refused(
      `The provider cannot refund the whole ${whole}. ${instructionOf(debt, currency)}`,
    );
  if (state === 'held' && stop?.refunds.some((id) => !named.includes(id)))
    throw refused(
      `A retry sends the whole ${whole}, for ${formatMoney(stop.amountInAll, currency)} in all. If the customer is owed that, retry it in addition to ${stop.refunds.join(', ')}.`,
    );
}
