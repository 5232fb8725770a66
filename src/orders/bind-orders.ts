import type { Client } from '@temporalio/client';
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { formatMoney } from '../domain/money.ts';
import { sagaMoneyStatement } from '../domain/money-words/money-statement.ts';
import type { Order } from '../domain/order.ts';
import { mintOrderId } from '../domain/order-id.ts';
import { limitsOf } from '../platform/config/config.ts';
import type { Config } from '../platform/config/config.ts';
import { addAttributes, inSpan, ORDER_ID_SPAN_ATTRIBUTE } from '../platform/tracing/tracing.ts';
import { bindSaga } from '../saga/client/index.ts';
import type { BoundSaga } from '../saga/client/index.ts';
import { sagaStore } from '../saga/postgres/index.ts';
import type { StoreListener } from '../saga/postgres/index.ts';
import { codeSpan } from '../util/code-span.ts';
import { orderSaga } from '../workflows/order-saga.ts';
import { sagaOfFirstInput } from './first-input.ts';
import {
  attentionOrders,
  keyedRequests,
  orderSeconds,
  ordersEnded,
  requestLabel,
} from './metrics.ts';
import { declaredReasonOf, pendingResponse, responseOf } from './responses.ts';
import { ORDERS_TABLE } from './store/order-rows.ts';
import { paymentCheck } from './wait-checks.ts';
import { ORDER_WORKFLOW_PREFIX } from './workflow-id.ts';

export type Orders = BoundSaga<Order>;

/** The order saga with its table, responses, logs and metrics. The API and the worker each make one. */
export function bindOrders(
  config: Config,
  logger: FastifyBaseLogger,
  pool: pg.Pool,
  client: Client,
  eagerClient?: () => Client | undefined,
): Orders {
  return bindSaga(orderSaga, {
    client,
    eagerClient,
    store: sagaStore(pool, orderSaga, ORDERS_TABLE, orderListener(logger)),
    taskQueue: config.taskQueue,
    limits: limitsOf(config),
    stepExecution: config.stepExecution,
    workflowIdPrefix: ORDER_WORKFLOW_PREFIX,
    mintId: mintOrderId,
    response: (outcome, { id, workflowId, input }, steps) =>
      responseOf(outcome, id, workflowId, input, steps),
    pending: ({ id, workflowId }) => pendingResponse(id, workflowId),
    describe,
    isLevel5: true,
    waitSecondsByStep: { custom: config.stepWaitSeconds },
    sweep: paymentCheck(config),
    sagaOfOutdatedInput: sagaOfFirstInput,
    aroundRecord: (write) => inSpan('claim the key', {}, write),
    onRequest: (kind, orderId) => {
      keyedRequests.inc({ kind: requestLabel(kind) });
      addAttributes({
        'order_saga.claim': requestLabel(kind),
        ...(orderId && { [ORDER_ID_SPAN_ATTRIBUTE]: orderId }),
      });
    },
  });
}

/** Counts and logs each order's end once. The log entry has no user and no idempotency key. */
function orderListener(logger: FastifyBaseLogger): StoreListener<Order> {
  return {
    onEnded: (order, { outcome, steps }, seconds) => {
      const { orderId, amountMinor, currency } = order;
      const reason = outcome.status === 'cancelled' ? outcome.reason : undefined;
      ordersEnded.inc({
        outcome: outcome.status,
        reason: reason ? declaredReasonOf(reason) : 'none',
      });
      orderSeconds.observe({ outcome: outcome.status }, seconds);
      const money = (): string => sagaMoneyStatement(order, steps);
      const hadOperator = steps.some(({ interventions }) => interventions?.length);
      const entry = {
        orderId,
        outcome: outcome.status,
        reason,
        durationMs: Math.round(seconds * 1_000),
        steps: Object.fromEntries(
          steps.map(({ name, state, compensationState: undo, attempts }) => [
            name,
            { state, undo, attempts },
          ]),
        ),
        ...(hadOperator && { amountMinor, currency, money: money() }),
      };
      logger.info(entry, 'order ended');
    },
    onNeedsAttention: ({ orderId, amountMinor, currency }) => {
      attentionOrders.inc();
      // Operators search their logs for this text. See docs/alerts.md.
      logger.error({ orderId, amountMinor, currency }, 'an order needs a person');
    },
    onNotifyError: (err) => {
      logger.warn({ err }, 'could not announce an outcome; waiting requests poll for it');
    },
  };
}

/** Temporal allows 20,000 bytes of details, and a character may take six in JSON. */
const MAX_ITEM_LINES = 20;
const MAX_SHOWN_SKU_LENGTH = 100;

function describe({ orderId, amountMinor, currency, items }: Order) {
  const amount = formatMoney(amountMinor, currency);
  const lines = items
    .slice(0, MAX_ITEM_LINES)
    .map(({ sku, quantity }) => `- ${quantity} × ${codeSpan(shortSku(sku))}`);
  if (items.length > lines.length) lines.push(`- and ${items.length - lines.length} more`);
  return {
    staticSummary: `${orderId}: ${amount}`,
    staticDetails: `**Order \`${orderId}\`** of ${amount}\n\n${lines.join('\n')}`,
  };
}

function shortSku(sku: string): string {
  const characters = Array.from(sku);
  const more = characters.length > MAX_SHOWN_SKU_LENGTH ? '…' : '';
  return characters.slice(0, MAX_SHOWN_SKU_LENGTH).join('') + more;
}
