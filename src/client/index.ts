/** `@order-saga/client`. The files that this one does not reach serve only the CLI and the console. */
export type { ClientOptions, RawRequest } from './connection.js';
export { OrderSagaError } from './errors.js';
export type { WatchOptions } from './follow-order.js';
export { OrderSaga } from './order-saga.js';
export type { EventType, Order, Problem, Refund } from './schemas.js';
export type * from './types.js';
export { verifyWebhook } from './webhooks.js';
export type { WebhookEvent, WebhookHeaders } from './webhooks.js';
