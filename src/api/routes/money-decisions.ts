import { Type } from 'typebox';
import { documentOfRow } from '../../orders/documents.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { decisionOf, withdrawRefund } from '../money/refund-decisions.ts';
import { refundRequest } from '../money/refund-resolves.ts';
import { API_PROBLEMS, invalid } from '../problems.ts';
import { closed, optional, OrderParams } from '../schemas/common.ts';
import { OrderResponse, RefundResponse } from '../schemas/documents.ts';
import {
  operatorAction,
  OperatorBody,
  refundIds,
  resolverOf,
  RETRY_FIELDS,
} from '../schemas/operator-actions.ts';
import { refundIdField } from '../schemas/refund.ts';
import type { RouteContext } from './context.ts';
import { readRefund, RefundParams } from './refund-reads.ts';

const WithdrawBody = Type.Object(
  { ...OperatorBody.properties, ...RETRY_FIELDS },
  { ...closed, examples: [{ who: 'grace', why: 'it was requested twice' }] },
);

const DecideBody = Type.Object(
  {
    ...OperatorBody.properties,
    paidBy: refundIds(
      'The refunds in `next.about` that were meant as this money. They lower the debt.',
    ),
    inAdditionTo: refundIds('The refunds in `next.about` that are other money. The debt stays.'),
  },
  { ...closed, examples: [{ who: 'grace', why: 'that was a return', inAdditionTo: ['re_3Nx'] }] },
);

const AcknowledgeBody = Type.Object(
  {
    ...OperatorBody.properties,
    refundId: optional(
      refundIdField(
        'A refund in `rejectedReturns` whose units are not to be restocked. They go back to the order, and may ship.',
      ),
    ),
  },
  { ...closed, examples: [{ who: 'grace', why: 'the customer has paid it back' }] },
);

/** Lets an operator withdraw a refund, decide about a failed one, and acknowledge an attention. None of that moves money. */
export function addMoneyDecisionRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, readOrder, payments, decisions, documents } = context;

  app.post(
    '/orders/:orderId/refunds/:refundId/withdraw',
    operatorAction({
      operationId: 'withdrawRefund',
      summary: 'Withdraw a stuck or failed refund that is not owed',
      description:
        'A stuck refund is held until no call is in flight and a read shows that the provider does not have it. It then fails with the `failureCode` `withdrawn`, restocks nothing, and frees its amount and units. If its call has paid, it succeeds instead. A failed refund stops being owed, and its units in `rejectedReturns` go back to the order. You cannot reverse a withdrawal.',
      params: RefundParams,
      body: WithdrawBody,
      response: {
        202: jsonResponse(
          'The withdrawal is stored. The refund’s `debt` says how it stands.',
          RefundResponse,
        ),
      },
      problems: ['refund-not-stuck', 'refund-not-owed'],
    }),
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const read = (): ReturnType<typeof readRefund> => readRefund(context, request);
      const by = resolverOf(authentication.operatorOf(request), request.body);
      const asked = refundRequest(order, await read(), by, request.body.liftHold ?? false);
      return reply.code(202).send(await withdrawRefund(context, asked, read));
    },
  );

  app.post(
    '/orders/:orderId/refunds/:refundId/decide',
    operatorAction({
      operationId: 'decideRefund',
      summary: 'Say whether later refunds have paid a failed one',
      description:
        'A refund without `replaces` never pays a failed one by itself. It raises a question, which this answers. You cannot reverse a decision.',
      params: RefundParams,
      body: DecideBody,
      response: {
        200: jsonResponse('The failed refund, with what it still owes.', RefundResponse),
      },
      problems: ['refund-not-owed'],
    }),
    async (request) => {
      const { paidBy = [], inAdditionTo = [] } = request.body;
      if (paidBy.length + inAdditionTo.length === 0)
        throw invalid('body must have paidBy or inAdditionTo, with at least one id.');
      const both = paidBy.findIndex((id) => inAdditionTo.includes(id));
      if (both >= 0)
        throw invalid(`body/paidBy/${both} is also in inAdditionTo. Name it only once.`);
      const order = await payments.current(await readOrder(request, request.params.orderId));
      const by = resolverOf(authentication.operatorOf(request), request.body);
      const asked = refundRequest(order, await readRefund(context, request), by, false);
      await decisions.record(order, (locked) =>
        decisionOf(locked, asked, { paidBy, inAdditionTo }),
      );
      return readRefund(context, request);
    },
  );

  app.post(
    '/orders/:orderId/acknowledge',
    operatorAction({
      operationId: 'acknowledgeOrder',
      summary: 'Clear the attention overpaid or restock-due',
      description:
        'Without `refundId`, it clears the present causes of `overpaid`, and a new cause raises that again. It changes no amount and no stock.',
      params: OrderParams,
      body: AcknowledgeBody,
      response: { 200: jsonResponse('The order.', OrderResponse) },
      problems: ['order-not-overpaid'],
    }),
    async (request) => {
      const order = await readOrder(request, request.params.orderId);
      const by = resolverOf(authentication.operatorOf(request), request.body);
      await decisions.record(order, ({ id: orderId, overpaid: causes, rejectedReturns }) => {
        const { refundId } = request.body;
        if (refundId === undefined && causes.length > 0)
          return { action: 'acknowledge', ...by, causes };
        if (refundId && rejectedReturns.some((one) => one.refundId === refundId))
          return { action: 'acknowledge', refundId, ...by };
        throw new Problem(API_PROBLEMS['order-not-overpaid'], { fields: { orderId } });
      });
      return documentOfRow(documents, await readOrder(request, order.id));
    },
  );
}
