import type { FastifyReply } from 'fastify';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { paymentStepOf, resolveOf } from '../../domain/money-facts.js';
import type { Orders } from '../../orders/bind-orders.js';
import { Warning } from '../../orders/document-schemas.js';
import { pendingResponse } from '../../orders/responses.js';
import { oneOf, orderId, sagaId } from '../../orders/schema-parts.js';
import { createOrderNotes } from '../../orders/store/order-notes.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import { RETRY_AFTER_SECONDS } from '../../platform/http/app.js';
import type { HttpApp } from '../../platform/http/app.js';
import { allowEmptyBody } from '../../platform/http/no-body.js';
import { Problem } from '../../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.js';
import { isEngineUnavailable } from '../../saga/client/index.js';
import type { Intervention } from '../../saga/model/index.js';
import type { SagaRow } from '../../saga/postgres/index.js';
import { STEPS_WITH_COMPENSATION } from '../../workflows/order-saga.js';
import type { StepName } from '../../workflows/order-saga.js';
import { rejectCardData } from '../hooks/reject-card-data.js';
import { component } from '../openapi/components.js';
import { REQUEST_HEADERS } from '../openapi/headers.js';
import { orderResponse } from '../openapi/responses.js';
import {
  isAsStored,
  NO_MONEY,
  refusePaidOutside,
  termsFor,
  whyNotCompensation,
} from '../orders/resolve-rules.js';
import { compensationWarning, warningField } from '../orders/resolve-warnings.js';
import { API_PROBLEMS } from '../problems.js';
import { closed, NoQuery, OrderParams, Who } from '../schemas/common.js';
import {
  ACTION_PROBLEMS,
  ACTION_STORED,
  AFTER_RESOLVE,
  OperatorBody,
  RESOLVE_FIELDS,
} from '../schemas/operator-actions.js';
import type { RouteContext } from './context.js';

const SHARED_KEY_DETAIL =
  'The key of this order was used before, and may still belong to the earlier order. Repeat the request that placed the order, with the same key, after the time in Retry-After: its response names the right order.';

/** The body of a cancel, which may be left out. */
const CancelBody = Type.Unsafe<null | undefined | { readonly who?: string }>({
  type: ['object', 'null'],
  properties: { who: Who },
  additionalProperties: false,
});

const RetryBody = Type.Object(
  {
    step: Type.Unsafe<StepName>({ type: 'string', enum: STEPS_WITH_COMPENSATION }),
    ...OperatorBody.properties,
  },
  closed,
);

const ResolveBody = Type.Object({ ...RetryBody.properties, ...RESOLVE_FIELDS }, closed);

const AcceptedRequest = component(
  'AcceptedRequest',
  Type.Object({
    orderId,
    sagaId,
    status: oneOf(
      ['processing', 'cancelled'],
      '`cancelled` means that the order has already ended.',
    ),
    warning: Type.Optional(Warning),
  }),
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

/** `POST /orders/{orderId}/cancel`, and for operators `…/undo/retry` and `…/undo/resolve`. */
export function addOrderActionRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, orders, readOrder, pool } = context;
  const notes = createOrderNotes(pool);

  app.post(
    '/orders/:orderId/cancel',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'cancelOrder',
        tags: ['orders'],
        summary: 'Cancel an order',
        description:
          'The order is compensated and ends `cancelled`, unless it is confirmed first. The request is safe to repeat. The body `{"who": …}` is optional.',
        params: OrderParams,
        querystring: NoQuery,
        headerParameters: [REQUEST_HEADERS.IgnoredIdempotencyKey],
        body: CancelBody,
        documentedBody: null,
        response: {
          202: orderResponse(
            'The cancel is accepted. Read the order for its outcome.',
            AcceptedRequest,
            'processing',
            ['Location', 'Retry-After'],
          ),
        },
        problems: ['card-data-refused', 'not-found', 'order-not-cancellable', 'engine-unavailable'],
      },
      onRequest: allowEmptyBody,
      preValidation: rejectCardData(),
    },
    async (request, reply) => {
      const row = await readOrder(request, request.params.orderId);
      const [operator, who] = [authentication.operatorOf(request), request.body?.who];
      if (operator ?? who)
        await notes.noteCanceller(row, { ...(operator && { operator }), ...(who && { who }) });
      return cancel(orders, row, reply);
    },
  );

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
      const { step, why, who = operator } = request.body;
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
      const by = { who, operator, why };
      if (step === 'payment')
        return reply.code(202).send(await resolvePayment(context, order, by, paidOutside));
      if (paidOutside) refusePaidOutside(order, NO_MONEY);
      if (!(await orders.signalOperator(order, 'resolve', { step, ...by }))) throw notStuck(order);
      return reply.code(202).send(stateOf(order));
    },
  );
}

/** Resolves the payment's stuck compensation, or settles `money-kept`. */
async function resolvePayment(
  { orders, payments, mirror, isOn }: RouteContext,
  stored: OrderRow,
  by: Pick<Intervention, 'who' | 'operator' | 'why'>,
  paidOutside: boolean,
): Promise<Static<typeof AcceptedRequest>> {
  // A resolve covers only the money that the provider is known to hold by now.
  const read = await payments.tryRead(stored);
  const { order } = read;
  const command = { ...by, ...termsFor(read, paidOutside, await isOn('resolveTerms')) };
  if (order.status === 'cancelled') {
    if (!(await mirror.settle(order, command))) throw notStuck(order);
  } else {
    const isRepeat = resolveOf(paymentStepOf(order)) !== undefined;
    if (paidOutside && !isRepeat) refusePaidOutside(order, whyNotCompensation(order));
    if (!(await orders.signalOperator(order, 'resolve', { step: 'payment', ...command })))
      throw notStuck(order);
    const after = await orders.options.store.read(order.tenant, order.id);
    if (!isAsStored(resolveOf(after && paymentStepOf(after)), paidOutside)) throw notStuck(order);
  }
  return { ...stateOf(order), ...warningField(read, compensationWarning(order)) };
}

const notStuck = ({ id: orderId }: SagaRow): Problem =>
  new Problem(API_PROBLEMS['undo-not-stuck'], { fields: { orderId } });

/** Stores the request first, so that the reconciler sends the cancel again if it gets lost. */
async function cancel(
  orders: Orders,
  { tenant, id: orderId }: SagaRow,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const { store } = orders.options;
  await store.requestCancel(tenant, orderId);
  const order = await store.read(tenant, orderId);
  if (order === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  await orders.recover(order).catch(async (err: unknown) => {
    if (!isEngineUnavailable(err)) throw err;
    // If a key has had several orders, only Temporal knows which one is real.
    if (await store.sharesKey(order)) throw unknownOrder(orderId, err);
    reply.log.warn({ err, orderId }, 'a cancel is stored and will be sent later');
  });
  const row = await store.read(tenant, orderId);
  if (row === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  if (row.status === 'confirmed') {
    throw new Problem(API_PROBLEMS['order-not-cancellable'], { fields: { orderId } });
  }
  return reply
    .code(202)
    .headers(pendingResponse(orderId, row.workflowId).headers)
    .send(stateOf(row));
}

const unknownOrder = (orderId: string, cause: unknown): Problem =>
  new Problem(API_PROBLEMS['engine-unavailable'], {
    detail: SHARED_KEY_DETAIL,
    fields: { orderId },
    headers: { location: `/orders/${orderId}`, 'retry-after': String(RETRY_AFTER_SECONDS) },
    cause,
  });

/** Like every 202, it says only `processing`, unless the order has ended. */
function stateOf({ id, workflowId, status }: SagaRow): Static<typeof AcceptedRequest> {
  return {
    orderId: id,
    sagaId: workflowId,
    status: status === 'cancelled' ? status : 'processing',
  };
}
