/** `@order-saga/client`. The files that this one does not reach serve only the CLI and the console. */
export type { ClientOptions, RawRequest } from './connection.ts';
export { OrderSagaError } from './errors.ts';
export type { WatchOptions } from './follow-order.ts';
export { OrderSaga } from './order-saga.ts';
export type { EventType, Order, Problem, Refund } from './schemas.ts';
export type * from './types.ts';
export { verifyWebhook } from './webhooks.ts';
export type { WebhookEvent, WebhookHeaders } from './webhooks.ts';
