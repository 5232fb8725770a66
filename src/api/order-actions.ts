import { WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { OrderRow } from '../store/order-rows.js';
import { stepKeys } from '../domain/keys.js';
import { isFinal } from '../domain/order.js';
import type { StepName } from '../domain/order.js';
import { repairWorkflowId, RESOLVE_UNDO, RETRY_UNDO } from '../domain/place-order.js';
import type { OperatorCommand } from '../domain/place-order.js';
import { RETRY_AFTER_SECONDS } from '../platform/http/app.js';
import type { HttpApp } from '../platform/http/app.js';
import { forgetTypeOfNoBody } from '../platform/http/no-body.js';
import { Problem } from '../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../platform/http/protocol-problems.js';
import type { Healer } from '../orders/heal-order.js';
import type { OpenOrderStore } from '../store/open-orders.js';
import type { OrderEvidence } from '../store/order-evidence.js';
import { boundedCall } from '../platform/temporal/bounded-call.js';
import type { Authentication } from './auth.js';
import { refuseCardData } from './refuse-card-data.js';
import { isEngineUnavailable } from './idempotency/start-once.js';
import { progressOfWorkflow } from './order-document.js';
import { isOrderId } from './order-id.js';
import { comeBack } from './orders.js';
import { API_PROBLEMS } from './problems.js';
import { NoBody, NoQuery, OrderParams, UndoBody } from './schemas.js';

/** 5 s for a signal: an operator hears soon that it did not get through. */
const SIGNAL_TIMEOUT_MS = 5_000;

const NOT_HEARD =
  'The operator’s word did not get through. Repeat it after the time in Retry-After.';

const WHOSE_KEY =
  'The key of this order was used before, and may still belong to the earlier order. Repeat the request that placed the order, with the same key, after the time in Retry-After: its answer names the order that there is.';

export interface OrderActionDependencies {
  readonly authentication: Authentication;
  readonly client: Client;
  readonly openOrders: OpenOrderStore;
  readonly evidence: OrderEvidence;
  readonly healer: Healer;
}

/** `POST /orders/{orderId}/cancel` for clients, `…/undo/retry` and `…/undo/resolve` for operators. */
export function addOrderActionRoutes(app: HttpApp, dependencies: OrderActionDependencies): void {
  const { authentication } = dependencies;

  app.post(
    '/orders/:orderId/cancel',
    {
      schema: { params: OrderParams, querystring: NoQuery, body: NoBody },
      onRequest: [authentication.requireTenant, forgetTypeOfNoBody],
    },
    (request, reply) => cancel(dependencies, request, request.params.orderId, reply),
  );

  for (const [action, signal] of [
    ['retry', RETRY_UNDO],
    ['resolve', RESOLVE_UNDO],
  ] as const) {
    app.post(
      `/orders/:orderId/undo/${action}`,
      {
        schema: { params: OrderParams, querystring: NoQuery, body: UndoBody },
        onRequest: authentication.requireOperator,
        preValidation: refuseCardData(),
      },
      async (request, reply) => {
        const { step, why, who = authentication.operatorOf(request) ?? '' } = request.body;
        const row = await tellUndo(dependencies, request.params.orderId, signal, {
          step,
          who,
          why,
        });
        return reply.code(202).send(stateOf(row));
      },
    );
  }
}

/** Written down first, then sent: whatever is lost on the way, the reconciler sends it again. */
async function cancel(
  { authentication, openOrders, evidence, healer }: OrderActionDependencies,
  request: FastifyRequest,
  orderId: string,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const tenant = authentication.tenantOf(request);
  const known = isOrderId(orderId) ? await openOrders.requestCancel(tenant, orderId) : undefined;
  if (known === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  const order = await openOrders.read(tenant, orderId);
  if (order !== undefined) {
    await healer.heal(order).catch(async (err: unknown) => {
      if (!isEngineUnavailable(err)) throw err;
      // Where a key had several orders, Temporal alone knows which is real: the cancel of another calls off nothing.
      const ofSameKey = await evidence.ordersOf(tenant, order.workflowId);
      if (ofSameKey.length > 1) throw engineUnavailable(orderId, WHOSE_KEY, err);
      request.log.warn({ err, orderId }, 'a cancel is written down and will be sent later');
    });
  }
  const row = await openOrders.read(tenant, orderId);
  if (row === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  if (row.status === 'confirmed') {
    throw new Problem(API_PROBLEMS['order-not-cancellable'], { members: { orderId } });
  }
  return reply.code(202).headers(comeBack(orderId)).send(stateOf(row));
}

/** Sends an operator's word to the workflow that undoes the order, where the undo waits for it. */
async function tellUndo(
  { client, openOrders }: OrderActionDependencies,
  orderId: string,
  signal: string,
  command: OperatorCommand,
): Promise<OrderRow> {
  const row = isOrderId(orderId) ? await openOrders.readOfAnyTenant(orderId) : undefined;
  if (row === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  const stuck = await whoAreStuck(client, row, command.step);
  if (stuck.length === 0) {
    throw new Problem(API_PROBLEMS['undo-not-stuck'], { members: { orderId } });
  }
  try {
    // One that was terminated still says that it waits, and takes no word any more.
    await Promise.any(
      stuck.map((workflowId) =>
        boundedCall(client.connection, SIGNAL_TIMEOUT_MS, () =>
          client.workflow.getHandle(workflowId).signal(signal, command),
        ),
      ),
    );
  } catch (error) {
    const { errors } = error as AggregateError;
    // It may have ended since it said that it waits.
    const { status } = (await openOrders.readOfAnyTenant(orderId)) ?? row;
    if (isFinal(status) && errors.every((one) => one instanceof WorkflowNotFoundError)) {
      throw new Problem(API_PROBLEMS['undo-not-stuck'], { members: { orderId } });
    }
    const cause: unknown =
      errors.find((one) => !(one instanceof WorkflowNotFoundError)) ?? errors[0];
    // Its workflow was cut short since: a repair will get stuck in its turn, and can be told then.
    const isGone = cause instanceof WorkflowNotFoundError;
    if (!isGone && !isEngineUnavailable(cause)) throw cause;
    throw engineUnavailable(orderId, NOT_HEARD, cause);
  }
  return row;
}

const engineUnavailable = (orderId: string, detail: string, cause: unknown): Problem =>
  new Problem(API_PROBLEMS['engine-unavailable'], {
    detail,
    members: { orderId },
    headers: { location: `/orders/${orderId}`, 'retry-after': String(RETRY_AFTER_SECONDS) },
    cause,
  });

/**
 * The workflows in which the undo of a step waits for a person, by their own word: the row may be that of a backup, or
 * have ended before a reset. Where none can be asked, the row has to do.
 *
 * The step is found by its key, which has the order's id: a later order of the same client's key has the workflow's ID.
 */
async function whoAreStuck(
  client: Client,
  row: OrderRow,
  step: StepName,
): Promise<readonly string[]> {
  const { key: stepKey } = stepKeys(row.order.orderId)[step];
  const isStuck = ({ status, steps }: Pick<OrderRow, 'status' | 'steps'>): boolean =>
    status === 'needs_attention' &&
    steps?.find(({ key }) => key === stepKey)?.compensationState === 'stuck';
  const known = row.undoneBy ?? row.workflowId;
  const workflowIds = new Set([known, row.workflowId, repairWorkflowId(row.order.orderId)]);
  const found = await Promise.all(
    [...workflowIds].map(async (id) => [id, await progressOfWorkflow(client, id)] as const),
  );
  if (found.every(([, progress]) => progress === undefined)) return isStuck(row) ? [known] : [];
  return found.flatMap(([id, progress]) => (progress !== undefined && isStuck(progress) ? id : []));
}

/** As every 202 does, it says no more than that it goes on; an order that has ended is said to have. */
function stateOf({ order, workflowId, status }: OrderRow) {
  const shown = status === 'cancelled' ? status : 'processing';
  return { orderId: order.orderId, sagaId: workflowId, status: shown };
}
