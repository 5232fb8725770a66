/**
 * A fraud check for ORDER_CHECKS=fraud=http://127.0.0.1:3004/check. A check has no effect, so it stores no keys and has
 * no compensation.
 */
import { createServer } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

/** The body also has `orderId`, `currency`, `items`, `userId`, `reference` and `metadata`. */
interface Order {
  readonly amount: number;
}

type Reply = readonly [status: number, body: object];

const { FRAUD_HOST = '127.0.0.1', FRAUD_PORT = '3004' } = process.env;

/** In minor units. A real rule needs a limit for each currency. */
const MAX_AMOUNT = 100_000;

const problem = (status: number, slug: string, fields = {}): Reply => [
  status,
  { type: `/problems/${slug}`, status, ...fields },
];

/** Replace this with your rules, or with a call to your risk service. */
function check(stepKey: string, { amount }: Order): Reply {
  if (amount > MAX_AMOUNT) return problem(422, 'order-rejected', { code: 'too-risky' });
  const score = Math.round((100 * amount) / MAX_AMOUNT);
  return [200, { stepKey, details: { score } }];
}

async function route(request: IncomingMessage): Promise<Reply> {
  const { pathname } = new URL(request.url ?? '/', 'http://fraud');
  if (request.method !== 'POST' || pathname !== '/check') return problem(404, 'not-found');
  const key = request.headers['idempotency-key'];
  if (typeof key !== 'string' || key === '') return problem(400, 'idempotency-key-missing');
  const order = (await json(request).catch(() => null)) as Order | null;
  if (typeof order?.amount !== 'number') return problem(400, 'validation-failed');
  return check(key, order);
}

createServer((request, response) => {
  void route(request)
    .catch(() => problem(500, 'internal-error'))
    .then(([status, body]) => {
      response.writeHead(status, { 'content-type': 'application/json' });
      response.end(JSON.stringify(body));
    });
}).listen(Number(FRAUD_PORT), FRAUD_HOST, () => {
  process.stdout.write(`Listening on http://${FRAUD_HOST}:${FRAUD_PORT}\n`);
});
