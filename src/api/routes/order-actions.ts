import { Type } from 'typebox';
import type { Static } from 'typebox';
import { paymentStepOf, resolveOf } from '../../domain/money-facts.js';
import { termsFor } from '../../domain/resolve-terms.js';
import type { Resolver } from '../../orders/mirror/held-resolves.js';
import { stepsOf } from '../../orders/steps.js';
import type { MoneyCall } from '../../orders/store/held-calls.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import type { HttpApp } from '../../platform/http/app.js';
import { Problem } from '../../platform/http/problem.js';
import { isFinal } from '../../saga/model/index.js';
import type { SagaRow } from '../../saga/postgres/index.js';
import {
  hasCompensation,
  STEP_WITH_COMPENSATION,
  STEPS_WITH_COMPENSATION,
} from '../../workflows/order-saga.js';
import { rejectCardData } from '../hooks/reject-card-data.js';
import { orderResponse } from '../openapi/responses.js';
import {
  HELD_WARNING,
  heldProblem,
  isOwnHold,
  liftForRetry,
  recallHistories,
} from '../orders/hold-rules.js';
import {
  isAsStored,
  NO_MONEY,
  refusePaidOutside,
  whyNotCompensation,
} from '../orders/resolve-rules.js';
import { compensationWarning, warningField } from '../orders/resolve-warnings.js';
import { API_PROBLEMS, invalid } from '../problems.js';
import { AcceptedRequest, stateOf } from '../schemas/accepted-request.js';
import { closed, NoQuery, OrderParams } from '../schemas/common.js';
import {
  ACTION_PROBLEMS,
  ACTION_STORED,
  AFTER_RESOLVE,
  OperatorBody,
  RESOLVE_FIELDS,
  RETRY_FIELDS,
} from '../schemas/operator-actions.js';
import type { RouteContext } from './context.js';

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

const RetryBody = Type.Object({ ...ActionBody.properties, ...RETRY_FIELDS }, closed);

const ResolveBody = Type.Object({ ...ActionBody.properties, ...RESOLVE_FIELDS }, closed);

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
  const { authentication, orders, readOrder, holds } = context;
  const schema = {
    tags: ['operators'],
    params: OrderParams,
    querystring: NoQuery,
    response: { 202: orderResponse(ACTION_STORED, AcceptedRequest, 'processing') },
  };
  const problems = [...ACTION_PROBLEMS, 'undo-not-stuck'];

  app.post(
    '/orders/:orderId/undo/retry',
    {
      config: { access: 'operator' },
      schema: { ...ACTIONS.retry, ...schema, body: RetryBody, problems },
      preValidation: rejectCardData(),
    },
    async (request, reply) => {
      const order = await readOrder(request, request.params.orderId);
      const operator = authentication.operatorOf(request) ?? '';
      const { step, why, who = operator, liftHold } = request.body;
      requirePlanned(order, step);
      if (step === 'payment') {
        const retry = { operator, liftHold, notStuck: () => notStuck(order) };
        await liftForRetry(holds, compensationOf(order), order.hold, retry);
      }
      if (!(await orders.signalOperator(order, 'retry', { step, who, operator, why })))
        throw notStuck(order);
      return reply.code(202).send(stateOf(order));
    },
  );

  app.post(
    '/orders/:orderId/undo/resolve',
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
      const { step, why, who = operator, paidOutside = false } = request.body;
      requirePlanned(order, step);
      const by = { who, operator, why };
      if (step === 'payment')
        return reply.code(202).send(await resolvePayment(context, order, by, paidOutside));
      if (paidOutside) refusePaidOutside(order, NO_MONEY);
      if (!(await orders.signalOperator(order, 'resolve', { step, ...by }))) throw notStuck(order);
      return reply.code(202).send(stateOf(order));
    },
  );
}

type Accepted = Static<typeof AcceptedRequest>;

/** Resolves the payment's stuck compensation, or settles `money-kept`. */
async function resolvePayment(
  context: RouteContext,
  stored: OrderRow,
  by: Resolver,
  paidOutside: boolean,
): Promise<Accepted> {
  const { orders, payments, mirror, holds } = context;
  const isNew = resolveOf(paymentStepOf(stored)) === undefined;
  if (isNew && !paidOutside && !isFinal(stored.status))
    return holdCompensation(context, stored, by);

  // A resolve covers only the money that the provider is known to hold by now.
  const read = await payments.tryRead(stored);
  const { order, isStale } = read;
  const command = { ...by, terms: termsFor(order.payment, isStale, paidOutside) };
  if (order.status === 'cancelled') {
    if (!(await mirror.settle(order, command))) throw notStuck(order);
  } else {
    const isRepeat = resolveOf(paymentStepOf(order)) !== undefined;
    if (paidOutside && !isRepeat) refusePaidOutside(order, whyNotCompensation(read));
    const isTaken =
      order.hold && !isRepeat
        ? await holds.payOutside(order, compensationOf(order), by, isStale)
        : await orders.signalOperator(order, 'resolve', { step: 'payment', ...command });
    const after = await orders.options.store.read(order.tenant, order.id);
    if (!isTaken || !isAsStored(resolveOf(after && paymentStepOf(after)), paidOutside))
      throw notStuck(order);
  }
  return { ...stateOf(order), ...warningField(read, compensationWarning(order)) };
}

async function holdCompensation(
  { orders, payments, mirror, holds }: RouteContext,
  stored: OrderRow,
  by: Resolver,
): Promise<Accepted> {
  const reread = async (): Promise<OrderRow> =>
    (await mirror.store.read(stored.id))?.order ?? stored;
  await recallHistories(orders, stored);
  const before = await reread();
  const step = paymentStepOf(before);
  if (step?.compensationState !== 'stuck' || resolveOf(step)) throw notStuck(before);
  const call = compensationOf(before);
  const hold = await holds.hold(call, by);
  const read = await payments.readForHolds(before);
  if (!isOwnHold(by, hold)) throw heldProblem(notStuck(before), hold);

  const after = await reread();
  const resolve = resolveOf(paymentStepOf(after));
  if (resolve === undefined && after.hold) return { ...stateOf(before), warning: HELD_WARNING };
  if (resolve === undefined || !isOwnHold(by, resolve) || !isAsStored(resolve, false))
    throw notStuck(after);
  return { ...stateOf(before), ...warningField(read, compensationWarning(read.order)) };
}

const compensationOf = ({ id }: OrderRow): MoneyCall => ({ orderId: id, sagaId: id });

function requirePlanned(order: SagaRow, step: string): void {
  const planned = stepsOf(order)
    .map(({ name }) => name)
    .filter(hasCompensation);
  if (!planned.includes(step))
    throw invalid(`body/step must be one of ${planned.join(', ')} for this order.`);
}

const notStuck = ({ id: orderId }: SagaRow): Problem =>
  new Problem(API_PROBLEMS['undo-not-stuck'], { fields: { orderId } });
