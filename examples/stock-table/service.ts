/** An inventory service on a shop's own stock table. docs/your-shop.md#your-inventory explains how to run it. */
import Fastify from 'fastify';
import type { FastifyError, FastifyReply } from 'fastify';
import pg from 'pg';
import { ledger, release, reserve } from './reservations.ts';
import type { Release, Reservation } from './reservations.ts';

interface Keyed<Body> {
  Headers: { 'idempotency-key': string };
  Body: Body;
}

const { STOCK_DATABASE_URL, STOCK_HOST = '127.0.0.1', STOCK_PORT = '3005' } = process.env;
if (!STOCK_DATABASE_URL) throw new Error('Set STOCK_DATABASE_URL.');

const app = Fastify({ logger: { level: 'warn' } });
const pool = new pg.Pool({ connectionString: STOCK_DATABASE_URL });

// Without these listeners, a lost connection would end the process.
pool.on('error', () => undefined);
pool.on('connect', (client) => client.on('error', ({ message }) => app.log.warn(message)));

const object = (properties: object) => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
});
const text = { type: 'string', minLength: 1 };
const item = object({ sku: text, quantity: { type: 'integer', minimum: 1 } });
const keyed = (fields: object) => ({
  schema: { headers: object({ 'idempotency-key': text }), body: object(fields) },
});

const problem = (reply: FastifyReply, status: number, slug: string) =>
  reply.code(status).send({ type: `/problems/${slug}`, status });

app.setErrorHandler(({ statusCode = 500, message }: FastifyError, _request, reply) => {
  app.log.warn(message);
  return problem(reply, statusCode, statusCode < 500 ? 'validation-failed' : 'internal-error');
});

app.post<Keyed<Reservation>>(
  '/reservations',
  keyed({ orderId: text, items: { type: 'array', items: item } }),
  async ({ headers, body }, reply) => {
    const reservationKey = headers['idempotency-key'];
    const state = await reserve(pool, reservationKey, body);
    if (state === 'reserved') return reply.code(201).send({ reservationKey });
    if (state === 'rejected') return problem(reply, 422, 'out-of-stock');
    if (state === 'key-reused') return problem(reply, 409, 'idempotency-key-reused');
    return problem(reply, 409, 'reservation-voided');
  },
);

app.post<Keyed<Release>>(
  '/releases',
  keyed({ orderId: text, reservationKey: text }),
  async ({ headers, body }, reply) => {
    const outcome = await release(pool, headers['idempotency-key'], body);
    return outcome === 'order-mismatch' ? problem(reply, 422, outcome) : { outcome };
  },
);

app.get<{ Querystring: { orderId: string } }>('/ledger', ({ query }) =>
  ledger(pool, query.orderId),
);

app.get('/readyz', async () => {
  await pool.query('select from stock_reservations limit 0');
  return { status: 'ok' };
});

const url = await app.listen({ host: STOCK_HOST, port: Number(STOCK_PORT) });
process.stdout.write(`Listening on ${url}\n`);
