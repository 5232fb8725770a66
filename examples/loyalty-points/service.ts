/**
 * Awards loyalty points once per key, and revokes them once. Its ledger is a file, so run only one process. A real
 * service needs a database with a primary key.
 *
 * It works as ORDER_STEPS=points=http://127.0.0.1:3003/awards. It also serves the two steps of
 * docs/change-the-workflow.md#add-a-step: one sends `points` and compensates at /revocations, and one activates the award.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

interface Entry {
  readonly kind: 'award' | 'activate' | 'reject' | 'revoke' | 'void';
  readonly awardKey: string;
  readonly orderId: string;
  readonly userId?: string | null;
  readonly points?: number;
  readonly compensationKey?: string;
}

interface Order {
  readonly orderId: string;
  readonly amount: number;
  readonly userId: string | null;
}

interface Compensation {
  readonly orderId: string;
  readonly stepKey: string;
}

interface Award {
  readonly orderId: string;
  readonly points: number;
}

interface Activation {
  readonly orderId: string;
  readonly awardId: string;
}

interface Revocation {
  readonly orderId: string;
  readonly awardKey: string;
}

type Reply = readonly [status: number, body: object];

const {
  POINTS_LEDGER = 'points.jsonl',
  POINTS_HOST = '127.0.0.1',
  POINTS_PORT = '3003',
} = process.env;

const POST_PATHS = ['/awards', '/awards/compensations', '/activations', '/revocations'];

const entries = (existsSync(POINTS_LEDGER) ? readFileSync(POINTS_LEDGER, 'utf8') : '')
  .split('\n')
  .filter(Boolean)
  .map((line) => JSON.parse(line) as Entry);

const find = (kind: Entry['kind'], awardKey: string): Entry | undefined =>
  entries.find((entry) => entry.kind === kind && entry.awardKey === awardKey);

/** This service's own ID of an award is its line in the ledger. A repeated call gets the same one. */
const idOf = (awarded: Entry): string => `award-${entries.indexOf(awarded) + 1}`;

const problem = (status: number, slug: string): Reply => [
  status,
  { type: `/problems/${slug}`, status },
];

function write(entry: Entry): void {
  // The entry must be on disk before the response, or a crash would lose the key.
  appendFileSync(POINTS_LEDGER, `${JSON.stringify(entry)}\n`, { flush: true });
  entries.push(entry);
}

/** Awards a point per 100 minor units. The key alone identifies a repeat, because a restore can lose `userId`. */
function awardForOrder(stepKey: string, { orderId, amount, userId }: Order): Reply {
  if (find('void', stepKey) ?? find('revoke', stepKey)) return problem(409, 'step-voided');
  if (find('reject', stepKey)) return problem(422, 'order-rejected');
  const earlier = find('award', stepKey);
  if (earlier) return [200, { stepKey, details: { points: earlier.points } }];
  if (!Number.isInteger(amount) || amount < 0) return problem(400, 'validation-failed');
  // A restore has lost the user before the first call, so the points would go to nobody.
  if (userId === null) {
    write({ kind: 'reject', awardKey: stepKey, orderId });
    return problem(422, 'order-rejected');
  }
  const points = Math.floor(amount / 100);
  write({ kind: 'award', awardKey: stepKey, orderId, userId, points });
  return [201, { stepKey, details: { points } }];
}

function compensate(compensationKey: string, { orderId, stepKey }: Compensation): Reply {
  return revoke(compensationKey, { orderId, awardKey: stepKey }, 'compensated');
}

function award(awardKey: string, { orderId, points }: Award): Reply {
  if (find('void', awardKey) ?? find('revoke', awardKey)) return problem(409, 'award-voided');
  const earlier = find('award', awardKey);
  if (earlier && (earlier.orderId !== orderId || earlier.points !== points)) {
    return problem(409, 'idempotency-key-reused');
  }
  const awarded = earlier ?? { kind: 'award', awardKey, orderId, points };
  if (!earlier) write(awarded);
  return [201, { awardKey, awardId: idOf(awarded), orderId, points }];
}

/** Lets the customer spend an award. A revocation reverses that too, and blocks a late activation. */
function activate(activationKey: string, { orderId, awardId }: Activation): Reply {
  const awarded = entries.find(
    (entry) => entry.kind === 'award' && entry.orderId === orderId && idOf(entry) === awardId,
  );
  if (!awarded) return problem(400, 'validation-failed');
  if (find('revoke', awarded.awardKey)) return problem(409, 'award-voided');
  if (!find('activate', awarded.awardKey)) write({ ...awarded, kind: 'activate' });
  return [201, { activationKey }];
}

function revoke(
  compensationKey: string,
  { orderId, awardKey }: Revocation,
  outcome: string,
): Reply {
  if (find('revoke', awardKey)) return [200, { outcome: `already-${outcome}` }];
  const awarded = find('award', awardKey);
  if (awarded) {
    write({ ...awarded, kind: 'revoke', compensationKey });
    return [200, { outcome }];
  }
  // The award has not arrived. This tombstone blocks it if it comes later.
  if (!find('void', awardKey)) write({ kind: 'void', awardKey, compensationKey, orderId });
  return [200, { outcome: 'voided' }];
}

async function route(request: IncomingMessage): Promise<Reply> {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://points');
  if (request.method === 'GET' && pathname === '/ledger') {
    const ofOrder = entries.filter(({ orderId }) => orderId === searchParams.get('orderId'));
    return [200, ofOrder.filter(({ kind }) => kind !== 'reject')];
  }
  if (request.method !== 'POST' || !POST_PATHS.includes(pathname)) {
    return problem(404, 'not-found');
  }
  const key = request.headers['idempotency-key'];
  if (typeof key !== 'string' || key === '') return problem(400, 'idempotency-key-missing');
  const body = await json(request).catch(() => undefined);
  if (typeof body !== 'object' || body === null) return problem(400, 'malformed-json');
  if (pathname === '/awards/compensations') return compensate(key, body as Compensation);
  if (pathname === '/activations') return activate(key, body as Activation);
  if (pathname === '/revocations') return revoke(key, body as Revocation, 'revoked');
  return 'points' in body ? award(key, body as Award) : awardForOrder(key, body as Order);
}

createServer((request, response) => {
  void route(request)
    .catch(() => problem(500, 'internal-error'))
    .then(([status, body]) => {
      response.writeHead(status, { 'content-type': 'application/json' });
      response.end(JSON.stringify(body));
    });
}).listen(Number(POINTS_PORT), POINTS_HOST, () => {
  process.stdout.write(`Listening on http://${POINTS_HOST}:${POINTS_PORT}\n`);
});
