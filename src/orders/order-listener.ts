import type { FastifyBaseLogger } from 'fastify';
import { moneyOfSaga, moneyStatement } from '../domain/money-statement.js';
import type { Order } from '../domain/order.js';
import type { StoreListener } from '../saga/postgres/index.js';
import { attentionOrders, orderSeconds, ordersEnded } from './metrics.js';

/** Counts and logs each order's end once. The log entry has no user and no idempotency key. */
export function orderListener(logger: FastifyBaseLogger): StoreListener<Order> {
  return {
    onEnded: (order, { outcome, steps }, seconds) => {
      const { orderId, amountMinor, currency } = order;
      const reason = outcome.status === 'cancelled' ? outcome.reason : undefined;
      ordersEnded.inc({ outcome: outcome.status, reason: reason ?? 'none' });
      orderSeconds.observe({ outcome: outcome.status }, seconds);
      const money = (): string => moneyStatement(moneyOfSaga(order, outcome.status, steps));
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
      logger.error({ orderId, amountMinor, currency }, 'an order needs a person');
    },
    onNotifyError: (err) => {
      logger.warn({ err }, 'could not announce an outcome; waiting requests poll for it');
    },
  };
}
