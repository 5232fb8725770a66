/**
 * The HTTP API of every peer: `POST /orders` with the same key, fingerprint, responses and replay
 * as ours. Each engine deduplicates as it recommends, by workflow ID or its own idempotency key,
 * without a separate table. It does less than ours: no rate limit, card check, order row or request
 * log.
 */
import Fastify from 'fastify';
import { v7 as uuidv7 } from 'uuid';
import { responseOf } from '../../dist/orders/responses.js';
import { fingerprint } from '../../dist/saga/client/start/fingerprint.js';
import { workflowIdFor } from '../../dist/saga/internal/index.js';

const SCOPE = 'POST:/orders';

const BODY = {
  type: 'object',
  additionalProperties: false,
  required: ['userId', 'amount'],
  properties: {
    userId: { type: 'string', minLength: 1, maxLength: 64 },
    amount: { type: 'integer', minimum: 1, maximum: 10_000_000 },
    currency: { type: 'string', pattern: '^[A-Z]{3}$' },
    paymentMethod: { type: 'string', minLength: 1, maxLength: 64 },
    items: {
      type: 'array',
      minItems: 1,
      maxItems: 100,
      items: {
        type: 'object',
        additionalProperties: false,
        required: ['sku', 'quantity'],
        properties: {
          sku: { type: 'string', minLength: 1, maxLength: 64 },
          quantity: { type: 'integer', minimum: 1, maximum: 1000 },
        },
      },
    },
  },
};

/** The peer's settings, passed as JSON on the command line. */
export const settings = () => JSON.parse(process.argv[2]);

/**
 * Serves until SIGINT or SIGTERM.
 *
 * @param place `(id, request) => placed`: runs `request.order` once per ID. Every call returns the
 * first run's `{ order, hash, outcome }`.
 */
export async function serve({ port, token }, place, close) {
  // Validate strictly, like ours. Fastify's defaults coerce "1000" to 1000 and drop unknown fields.
  const app = Fastify({ ajv: { customOptions: { coerceTypes: false, removeAdditional: false } } });
  app.post('/orders', { schema: { body: BODY } }, async (request, reply) => {
    if (request.headers.authorization !== `Bearer ${token}`) return reply.code(401).send();
    const key = request.headers['idempotency-key'];
    if (key === undefined || key === '') return reply.code(400).send();
    const { body } = request;
    const hash = fingerprint({ method: 'POST', route: '/orders', query: {}, body });
    const id = workflowIdFor('order-', { tenant: 'demo', scope: SCOPE, key });
    const order = {
      orderId: `ORD-${uuidv7().replaceAll('-', '')}`,
      amount: body.amount,
      currency: body.currency ?? 'JPY',
      items: body.items ?? [{ sku: 'DEFAULT', quantity: 1 }],
      paymentMethod: body.paymentMethod ?? 'pm_ok',
    };
    const placed = await place(id, { order, hash });
    if (placed.hash !== hash)
      return reply.code(409).send({ type: '/problems/idempotency-key-reused' });
    const response = responseOf(placed.outcome, placed.order.orderId, id, placed.order);
    // A different order ID means that an earlier request created the order.
    if (placed.order.orderId !== order.orderId) void reply.header('idempotent-replayed', 'true');
    return reply.code(response.status).headers(response.headers).send(response.body);
  });
  app.get('/readyz', () => ({ status: 'ready' }));
  await app.listen({ host: '127.0.0.1', port });
  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, () => {
      void app
        .close()
        .then(close)
        .finally(() => process.exit(0));
    });
  }
}
