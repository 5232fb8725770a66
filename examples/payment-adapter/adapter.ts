import { createHash, timingSafeEqual } from 'node:crypto';
import { readFileSync } from 'node:fs';
import fastify from 'fastify';
import type { FastifyInstance, FastifyReply, FastifyServerOptions } from 'fastify';
import pg from 'pg';
import { createPayments } from './payments.js';
import type { Charge, Provider } from './provider.js';

const PROBLEMS = {
  'malformed-request': 400,
  unauthorized: 401,
  'payment-declined': 402,
  'charge-voided': 409,
  'idempotency-key-reused': 409,
  'order-mismatch': 422,
  undecided: 503,
} as const;

/**
 * Builds a payment service that keeps the contract of docs/downstream.md, with a provider behind it.
 *
 * @param options.token is the worker's PAYMENT_TOKEN; undefined lets everybody charge who can reach it.
 * @example await (await buildAdapter({ databaseUrl, token, provider })).listen({ port: 4001 });
 */
export async function buildAdapter(options: {
  readonly databaseUrl: string;
  readonly token: string | undefined;
  readonly provider: Provider;
  readonly logger?: FastifyServerOptions['logger'];
}): Promise<FastifyInstance> {
  const { databaseUrl, token, provider, logger = true } = options;
  const pool = new pg.Pool({
    connectionString: databaseUrl,
    // Each call has one for as long as the provider takes.
    max: 50,
    // No worker waits for longer, be it for a connection, a lock, or a server that is gone and ends nothing.
    connectionTimeoutMillis: 10_000,
    statement_timeout: 10_000,
    query_timeout: 11_000,
    // A machine that is lost, or stands still, keeps its locks for a minute.
    options: '-c idle_session_timeout=60000',
  });
  // Who uses a connection hears of its loss. Without these listeners it would end the process.
  pool.on('error', () => undefined);
  pool.on('connect', (client) => client.on('error', () => undefined));
  await pool.query(readFileSync(new URL('schema.sql', import.meta.url), 'utf8'));
  const payments = createPayments(() => pool.connect(), provider);

  const app = fastify({ logger, ajv: { customOptions: { coerceTypes: false } } });
  app.addHook('onClose', () => pool.end());
  app.addHook('onRequest', async ({ headers, url }, reply) => {
    if (token === undefined || url === '/readyz') return;
    const sent = digest(headers.authorization ?? '');
    if (!timingSafeEqual(sent, digest(`Bearer ${token}`))) return refuse(reply, 'unauthorized');
  });
  app.setErrorHandler((error: Error & { code?: unknown }, request, reply) => {
    // By the name: a provider's error may have a status of its own, and leaves the outcome open.
    if (String(error.code).startsWith('FST_')) return refuse(reply, 'malformed-request');
    // Its text alone: the error of an HTTP client may carry the request, with the secret key in it.
    request.log.warn({ cause: String(error.cause) }, error.stack);
    // Without `Retry-After`: the worker asks ever less often, be it for days.
    return refuse(reply, 'undecided');
  });

  app.post<{ Headers: Keyed; Body: Charge }>(
    '/charges',
    { schema: keyed({ orderId: text, amount, currency: text, paymentMethod }) },
    async ({ headers, body }, reply) => {
      const chargeKey = headers['idempotency-key'];
      const outcome = await payments.charge(chargeKey, body);
      if (outcome !== 'paid') return refuse(reply, outcome);
      return reply.code(201).send({ chargeKey, amount: body.amount });
    },
  );
  app.post<{ Headers: Keyed; Body: { orderId: string; chargeKey: string } }>(
    '/refunds',
    { schema: keyed({ orderId: text, chargeKey: text }) },
    async ({ headers, body }, reply) => {
      const outcome = await payments.undo(headers['idempotency-key'], body);
      return outcome === 'order-mismatch' ? refuse(reply, outcome) : reply.send({ outcome });
    },
  );

  // For people and their tools: the worker asks neither.
  app.get('/readyz', async () => {
    await pool.query('select 1');
    return { status: 'ok' };
  });
  app.get<{ Querystring: { orderId?: string } }>(
    '/ledger',
    async ({ query }) => (await pool.query<object>(LINES, [query.orderId])).rows,
  );
  return app;
}

const LINES = `
  select kind, key, order_id as "orderId", charge -> 'amount' as amount,
    charge ->> 'currency' as currency, created_at as "createdAt"
  from payments, lateral (values
    ('charge', charge_key, state in ('paid', 'refunded')),
    ('refund', undo_key, state = 'refunded'),
    ('void', charge_key, state = 'void')) as line (kind, key, is_there)
  where is_there and order_id = $1`;

interface Keyed {
  readonly 'idempotency-key': string;
}

const text = { type: 'string', minLength: 1, maxLength: 255 };
const paymentMethod = { type: 'string', minLength: 1 };
const amount = { type: 'integer', minimum: 1 };

/** Demands a key, and each of these members. */
const keyed = (properties: Record<string, object>) => ({
  headers: {
    type: 'object',
    required: ['idempotency-key'],
    properties: { 'idempotency-key': text },
  },
  body: { type: 'object', required: Object.keys(properties), properties },
});

const refuse = (reply: FastifyReply, slug: keyof typeof PROBLEMS): FastifyReply =>
  reply
    .code(PROBLEMS[slug])
    .type('application/problem+json')
    .send({ type: `/problems/${slug}`, title: slug.replaceAll('-', ' '), status: PROBLEMS[slug] });

/** Of one length, whatever was sent: the comparison's time tells nothing. */
const digest = (value: string): Buffer => createHash('sha256').update(value).digest();
