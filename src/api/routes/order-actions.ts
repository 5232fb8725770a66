import { Type } from 'typebox';
import { stepsOf } from '../../orders/steps.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import {
  hasCompensation,
  STEP_WITH_COMPENSATION,
  STEPS_WITH_COMPENSATION,
} from '../../workflows/order-saga.ts';
import { orderResponse } from '../openapi/responses.ts';
import { liftForRetry } from '../money/hold-rules.ts';
import { compensationRequest, notStuck, resolvePayment } from '../money/payment-resolves.ts';
import { NO_MONEY, outsideRefused } from '../money/resolve-rules.ts';
import { invalid } from '../problems.ts';
import { AcceptedRequest, stateOf } from '../schemas/accepted-request.ts';
import { closed, OrderParams } from '../schemas/common.ts';
import {
  ACTION_STORED,
  AFTER_RESOLVE,
  operatorAction,
  OperatorBody,
  requireCheckedAmount,
  RESOLVE_EXAMPLE,
  RESOLVE_FIELDS,
  resolverOf,
  RETRY_EXAMPLE,
  RETRY_FIELDS,
} from '../schemas/operator-actions.ts';
import type { RouteContext } from './context.ts';

const ActionBody = Type.Object(
  {
    step: Type.String({
      pattern: STEP_WITH_COMPENSATION.source,
      description: `It must be one of ${STEPS_WITH_COMPENSATION.join(', ')}.`,
      examples: ['payment'],
    }),
    ...OperatorBody.properties,
  },
  closed,
);

const RetryBody = Type.Object(
  { ...ActionBody.properties, ...RETRY_FIELDS },
  { ...closed, examples: [{ step: 'payment', ...RETRY_EXAMPLE }] },
);

const ResolveBody = Type.Object(
  { ...ActionBody.properties, ...RESOLVE_FIELDS },
  { ...closed, examples: [{ step: 'payment', ...RESOLVE_EXAMPLE }] },
);

const ACTIONS = {
  retry: {
    operationId: 'retryUndo',
    summary: 'Retry a stuck compensation now',
    description:
      'The step’s `compensationState` must be `stuck`. The order records who asked and why.',
  },
  resolve: {
    operationId: 'resolveUndo',
    summary: 'Stop a stuck compensation, to settle it by other means',
    description: `${AFTER_RESOLVE} The order records who asked and why. On an order with \`money-kept\`, a resolve of the step \`payment\` settles that money.`,
  },
};

/** For operators, `POST /orders/{orderId}/undo/retry` and `…/undo/resolve`. */
export function addOrderActionRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, orders, readOrder } = context;
  const schema = {
    params: OrderParams,
    response: { 202: orderResponse(ACTION_STORED, AcceptedRequest, 'processing') },
  };
  const problems = ['undo-not-stuck'];

  app.post(
    '/orders/:orderId/undo/retry',
    operatorAction({ ...ACTIONS.retry, ...schema, body: RetryBody, problems }),
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const { step, liftHold = false } = request.body;
      const by = resolverOf(authentication.operatorOf(request), request.body);
      requirePlanned(order, step);
      if (step === 'payment')
        await liftForRetry(context, compensationRequest(order, by, liftHold), order.hold);
      if (!(await orders.signalOperator(order, 'retry', { step, ...by }))) throw notStuck(order);
      return reply.code(202).send(stateOf(order));
    },
  );

  app.post(
    '/orders/:orderId/undo/resolve',
    operatorAction({
      ...ACTIONS.resolve,
      ...schema,
      body: ResolveBody,
      problems: [...problems, 'paid-outside-refused'],
    }),
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const { step, amount, paidOutside = false, liftHold = false } = request.body;
      const by = resolverOf(authentication.operatorOf(request), request.body);
      requirePlanned(order, step);
      requireCheckedAmount(request);
      if (step === 'payment') {
        const asked = compensationRequest(order, by, liftHold);
        return reply.code(202).send(await resolvePayment(context, asked, { paidOutside, amount }));
      }
      if (paidOutside) throw outsideRefused(order, NO_MONEY);
      if (!(await orders.signalOperator(order, 'resolve', { step, ...by }))) throw notStuck(order);
      return reply.code(202).send(stateOf(order));
    },
  );
}

function requirePlanned(order: SagaRow, step: string): void {
  const planned = stepsOf(order)
    .map(({ name }) => name)
    .filter(hasCompensation);
  if (!planned.includes(step))
    throw invalid(`body/step must be one of ${planned.join(', ')} for this order.`);
}
