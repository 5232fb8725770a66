import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import type { FastifyRequest } from 'fastify';
import type { HttpApp } from '../../../src/platform/http/app.js';
import { Problem } from '../../../src/platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../../../src/platform/http/protocol-problems.js';
import { buildInventoryApp } from '../../../src/services/inventory/app.js';
import { buildPaymentApp } from '../../../src/services/payment/app.js';
import { checksOf } from '../../../src/cli/conformance/checks.js';
import { CONTRACTS } from '../../../src/cli/conformance/contract.js';
import type { Contract } from '../../../src/cli/conformance/contract.js';
import { runChecks } from '../../../src/cli/conformance/run-checks.js';
import type { Finding } from '../../../src/cli/conformance/run-checks.js';
import { callerOf } from '../../../src/cli/conformance/service.js';
import { startService } from '../../services/service-harness.js';
import { command } from '../command.js';
import { parseConformance } from '../program.js';

/** A service that forgets nothing, but for the flaws that a test gives it. */
type Flaw =
  | 'forgets keys'
  | 'takes another body'
  | 'undoes twice'
  | 'lives on after its undo'
  | 'leaves no tombstone'
  | 'needs no key'
  | 'has no problem documents'
  | 'charges twice in one race of ten'
  | 'undoes twice in one race of ten'
  | 'lets an undo overtake a slow step'
  | 'forgets its refusals'
  | 'refuses with another problem'
  | 'does not say its amount'
  | 'does not name its key'
  | 'undoes another amount'
  | 'repeats its first answer to an undo'
  | 'forgets a step whose caller hangs up'
  | 'forgets an undo whose caller hangs up'
  | 'returns 200 to a repeat'
  | 'is behind a gateway'
  | 'books all in one currency'
  | 'takes one currency'
  | 'has no amounts in its ledger'
  | 'needs a second for each outcome, and another one when it is asked sooner';

describe('conformance', () => {
  it('the payment service keeps every clause', async () => {
    assert.deepEqual(await notKeptBy('payment'), []);
  });

  it('the inventory service keeps every clause', async () => {
    assert.deepEqual(await notKeptBy('inventory'), []);
  });

  for (const [name, flaw, spoil] of [
    ['inventory', 'keeps what it reserved before its no', reserveLineByLine],
    ['inventory', 'answers 404 to a SKU that it does not know', findNothingOf('NO-SUCH-SKU')],
    ['payment', 'answers 404 to a token that it does not know', findNothingOf('pm_unknown')],
  ] as const) {
    it(`a service that ${flaw} breaks refusal`, async () => {
      assert.deepEqual(await notKeptBy(name, ['refusal'], spoil), ['refusal']);
    });
  }

  for (const [flaw, broken] of [
    [undefined, []],
    ['forgets keys', ['repeat', 'race', 'other-body']],
    ['takes another body', ['other-body', 'refusal']],
    ['undoes twice', ['undo', 'undo-race']],
    ['lives on after its undo', ['after-undo', 'overtaking']],
    ['leaves no tombstone', ['tombstone']],
    ['needs no key', ['key-required']],
    ['has no problem documents', ['key-required', 'other-body', 'after-undo', 'tombstone']],
    ['charges twice in one race of ten', ['race']],
    ['undoes twice in one race of ten', ['undo-race']],
    ['lets an undo overtake a slow step', ['overtaking']],
    ['forgets its refusals', ['refusal']],
    ['refuses with another problem', ['refusal']],
    ['does not say its amount', ['step']],
    ['does not name its key', ['step']],
    ['undoes another amount', ['undo', 'undo-race', 'after-undo', 'overtaking']],
    // As Stripe does, and the worker takes it.
    ['repeats its first answer to an undo', []],
    ['forgets a step whose caller hangs up', ['given-up']],
    ['forgets an undo whose caller hangs up', ['given-up']],
    ['returns 200 to a repeat', []],
    ['is behind a gateway', []],
    ['books all in one currency', ['step']],
    ['takes one currency', []],
  ] as const) {
    it(`a service that ${flaw ?? 'has no flaw'} breaks ${broken.join(', ') || 'nothing'}`, async () => {
      const found = await withFlawed(flaw, (port) => brokenClauses(port, ALL_OF_AWARDS));

      assert.deepEqual(
        broken.filter((clause) => !found.includes(clause)),
        [],
        `found ${found.join(', ')}`,
      );
      if (broken.length < 2) assert.deepEqual(found, broken);
    });
  }

  it('says what was not looked at, and what was not tried', async () => {
    const seen = async (flaw: Flaw | undefined, contract: Contract, clause: string) => {
      const findings = await withFlawed(flaw, (port) => findingsOf(port, contract, [clause]));
      return findings.map((finding) => [finding.isKept, finding.seen]);
    };

    assert.deepEqual(await seen(undefined, { ...AWARDS, ledgerPath: undefined }, 'race'), [
      [true, 'not checked: the effects, because the service has no ledger'],
    ]);
    assert.deepEqual(await seen('has no amounts in its ledger', AWARDS, 'undo'), [
      [true, 'not checked: the amounts, because a ledger entry has no points'],
    ]);
    assert.deepEqual(await seen(undefined, AWARDS, 'refusal'), [
      [null, 'not tried: it needs a --refused-body'],
    ]);
  });

  it('takes an answer that does not name its key from an inventory service, as the worker does', async () => {
    const { needsKey } = CONTRACTS.inventory.forward;
    const contract = { ...AWARDS, forward: { ...AWARDS.forward, needsKey } };

    const findings = await withFlawed('does not name its key', (port) =>
      findingsOf(port, contract, ['step']),
    );

    assert.deepEqual(
      findings.map(({ isKept }) => isKept),
      [true],
    );
  });

  it('waits for an outcome as long as the service asks, and as it may itself', async () => {
    const flaw = 'needs a second for each outcome, and another one when it is asked sooner';
    const [patient, hasty] = await withFlawed(flaw, (port) =>
      Promise.all([2_000, 500].map((patienceMs) => findingsOf(port, AWARDS, ['undo'], patienceMs))),
    );

    assert.deepEqual(
      patient?.map(({ isKept }) => isKept),
      [true],
    );
    assert.match(
      hasty?.[0]?.seen ?? '',
      /^CHECK-\S+: it returned 503 .*; not compensated: it returned 503 /,
    );
  });

  it('finds every clause broken where nothing listens', async () => {
    const port = await withFlawed(undefined, (number) => Promise.resolve(number));

    const findings = await findingsOf(port, AWARDS);

    const tried = findings.filter(({ isKept }) => isKept !== null);
    assert.ok(tried.length >= 10);
    assert.ok(tried.every(({ isKept, seen }) => !isKept && /ECONNREFUSED/.test(seen ?? '')));
  });

  it('understands a step of your own, and says what is missing', async () => {
    const args = ['step', '--url', 'http://127.0.0.1:1', '--step-path', '/awards'];
    args.push('--step-body', '{"points":10}', '--other-body', '{"points":20}');
    args.push('--undo-path', '/revocations', '--key-member', 'awardKey', '--ledger', '/ledger');

    assert.throws(() => parseConformance(args), { exitCode: 2, message: '--undone is required.' });
    for (const url of ['nowhere', 'localhost:3001']) {
      assert.throws(() => parseConformance(['payment', '--url', url]), { exitCode: 2 });
    }
    assert.throws(() => parseConformance([]), /missing required argument 'service'/);
    assert.deepEqual(parseConformance([...args, '--undone', 'revoked']).contract, AWARDS);
    assert.match((await command({}, ['conformance', 'help'])).out, /--key-member <field>/);
    const idle = [...args, '--undone', 'revoked', '--other-body', '{"points":10}'];
    assert.throws(() => parseConformance(idle), /--other-body must change something/);
  });

  it('takes what is different about your payment service, and keeps the rest of its contract', () => {
    const payment = ['payment', '--url', 'http://127.0.0.1:1'];
    const body = { amount: 500, currency: 'EUR', paymentMethod: 'tok_visa' };
    const refused = { paymentMethod: 'tok_declined' };
    const own = ['--step-body', JSON.stringify(body), '--refused-body', JSON.stringify(refused)];

    const request = parseConformance([...payment, ...own, '--ledger', '', '--patience', '30']);

    assert.throws(() => parseConformance([...payment, '--patience', 'long']), /number of seconds/);
    const { forward, undo } = CONTRACTS.payment;
    assert.deepEqual(request, {
      service: 'payment',
      contract: {
        forward: { ...forward, body, refusedBodies: [refused, ...forward.refusedBodies] },
        undo,
        ledgerPath: undefined,
      },
      url: 'http://127.0.0.1:1',
      patienceMs: 30_000,
    });
  });
});

const AWARDS: Contract = {
  forward: {
    path: '/awards',
    body: { points: 10 },
    otherBody: { points: 20 },
    refusedBodies: [],
    refusal: undefined,
    needsKey: true,
    repeats: [],
  },
  undo: {
    path: '/revocations',
    keyMember: 'awardKey',
    undone: 'revoked',
    alreadyUndone: 'already-revoked',
  },
  ledgerPath: '/ledger',
};

/** With what the command line has no option for. */
const ALL_OF_AWARDS: Contract = {
  ...AWARDS,
  forward: {
    ...AWARDS.forward,
    body: { points: 10, currency: 'JPY' },
    otherBody: { points: 20 },
    otherCurrency: { currency: 'EUR' },
    refusedBodies: [{ points: 0 }],
    refusal: 'no-points',
    repeats: ['points'],
  },
};

/** @param clauses those to try; all where left out. */
function findingsOf(
  port: number,
  contract: Contract,
  clauses?: readonly string[],
  patienceMs = 2_000,
): Promise<readonly Finding[]> {
  const address = { url: `http://127.0.0.1:${port}`, token: undefined };
  const checks = checksOf(callerOf(address, contract, patienceMs), contract);
  return runChecks(checks.filter(({ clause }) => clauses?.includes(clause) ?? true));
}

const brokenClauses = async (port: number, contract: Contract) =>
  (await findingsOf(port, contract)).filter(({ isKept }) => !isKept).map(({ clause }) => clause);

/** What one of our own services breaks, or leaves unseen. @param spoil looks at each call before it does. */
async function notKeptBy(
  name: 'payment' | 'inventory',
  clauses?: readonly string[],
  spoil: (app: HttpApp, request: FastifyRequest) => Promise<void> = () => Promise.resolve(),
): Promise<readonly string[]> {
  const build = name === 'payment' ? buildPaymentApp : buildInventoryApp;
  const service = await startService(name, (deps) => {
    const app = build(deps);
    app.addHook('preHandler', (request) => spoil(app, request));
    return app;
  });
  try {
    if (name === 'inventory') {
      await service.send('PUT', '/stock/DEFAULT', { onHand: 100 });
      await service.send('PUT', '/stock/SOLD-OUT', { onHand: 0 });
    }
    const findings = await findingsOf(service.port, CONTRACTS[name], clauses);
    return findings
      .filter(({ isKept, seen }) => !isKept || seen !== undefined)
      .map(({ clause }) => clause);
  } finally {
    await service.stop();
  }
}

/** Each line under a key of its own, as a service does whose stock knows single SKUs only. */
async function reserveLineByLine(app: HttpApp, request: FastifyRequest): Promise<void> {
  const { items = [], ...order } = (request.body ?? {}) as { readonly items?: readonly object[] };
  if (items.length < 2) return;
  for (const [index, item] of items.entries()) {
    await app.inject({
      method: 'POST',
      url: request.url,
      headers: { 'idempotency-key': `${String(request.headers['idempotency-key'])}:${index}` },
      payload: { ...order, items: [item] },
    });
  }
}

function findNothingOf(unknown: string) {
  return (_app: HttpApp, { body }: FastifyRequest): Promise<void> =>
    JSON.stringify(body ?? {}).includes(unknown)
      ? Promise.reject(new Problem(PROTOCOL_PROBLEMS['not-found']))
      : Promise.resolve();
}

interface Line {
  readonly kind: 'award' | 'revoke' | 'void' | 'refusal';
  readonly key: string;
  readonly orderId: string;
  readonly points?: number | undefined;
  readonly currency?: string | undefined;
}

async function withFlawed<T>(
  flaw: Flaw | undefined,
  act: (port: number) => Promise<T>,
): Promise<T> {
  const lines: Line[] = [];
  let calls = 0;
  const looked: string[] = [];
  const raced = new Set<string>();
  const undoneUnder = new Set<string>();
  const readyAt = new Map<string, number>();
  const atWork = new Map<string, Promise<void>>();
  const server = createServer((request, response) => {
    const gone = new Promise<true>((resolve) => response.once('close', () => resolve(true)));
    const answering = async () => {
      const url = new URL(request.url ?? '/', 'http://service');
      const isGateway = flaw === 'is behind a gateway';
      if (isGateway && !request.headers['user-agent']) return response.writeHead(403).end();
      // It is redeployed once.
      if (isGateway && (calls += 1) === 1) return response.writeHead(404).end('no route');
      if (request.method === 'GET') {
        const orderId = url.searchParams.get('orderId');
        const effects = lines.filter(
          (line) => line.orderId === orderId && (line.kind === 'award' || line.kind === 'revoke'),
        );
        const isBare = flaw === 'has no amounts in its ledger';
        return response.end(JSON.stringify(isBare ? effects.map(({ kind }) => kind) : effects));
      }
      const chunks: Buffer[] = [];
      for await (const chunk of request) chunks.push(chunk as Buffer);
      const body = JSON.parse(Buffer.concat(chunks).toString()) as Record<string, never>;
      const key = String(request.headers['idempotency-key'] ?? '');
      const [status, document] = isReady(key)
        ? await answerTo(url.pathname, key, body, gone)
        : problem(503, 'not-settled');
      response.statusCode = status;
      if (status === 503) response.setHeader('retry-after', '1');
      if (!isGateway) return response.end(JSON.stringify(document));
      const text = JSON.stringify(document).replace(
        '"/problems/',
        '"https://docs.example/problems/',
      );
      return response.setHeader('content-encoding', 'gzip').end(gzipSync(`\ufeff${text}`));
    };
    // Whoever hangs up before the body is there is not answered.
    answering().catch(() => response.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  try {
    return await act((server.address() as AddressInfo).port);
  } finally {
    await new Promise((resolve) => {
      server.close(resolve);
      server.closeAllConnections();
    });
  }

  /** Until a second call with the key has looked as well, however far apart a busy machine sends them. */
  async function untilRaced(key: string): Promise<void> {
    looked.push(key);
    await untilTrue(() => looked.filter((other) => other === key).length > 1, 200);
  }

  /** Whether this is the tenth key, or the twentieth, that is asked for: the races before were won. */
  function isTenth(key: string): boolean {
    raced.add(key);
    return ([...raced].indexOf(key) + 1) % 10 === 0;
  }

  /** Nine tenths of a second, as clocks and timers differ a little. */
  function isReady(key: string): boolean {
    if (!flaw?.startsWith('needs a second') || Date.now() >= (readyAt.get(key) ?? Infinity)) {
      return true;
    }
    readyAt.set(key, Date.now() + 900);
    return false;
  }

  /** Writes a line. With the flaw the service is at work on it for a while, and forgets its key if the caller goes. */
  async function book(line: Line, forgetful: Flaw, gone: Promise<true>): Promise<void> {
    lines.push(line);
    if (flaw !== forgetful) return;
    const working = Promise.race([gone, sleep(50, false)]).then((isLost) => {
      if (isLost) lines[lines.indexOf(line)] = { ...line, key: `${line.key}:lost` };
    });
    atWork.set(line.key, working);
    await working;
  }

  async function untilTrue(isTrue: () => boolean, patienceMs: number): Promise<void> {
    for (let waitedMs = 0; waitedMs < patienceMs && !isTrue(); waitedMs += 10) await sleep(10);
  }

  function problem(status: number, slug: string): [number, object] {
    return [status, flaw === 'has no problem documents' ? { slug } : { type: `/problems/${slug}` }];
  }

  async function answerTo(
    path: string,
    key: string,
    body: Partial<Pick<Line, 'orderId' | 'points' | 'currency'>> & { readonly awardKey?: string },
    gone: Promise<true>,
  ): Promise<[number, object]> {
    const { orderId = '', points = 0, awardKey = '' } = body;
    const currency = flaw === 'books all in one currency' ? 'JPY' : body.currency;
    if (key === '' && flaw !== 'needs no key') return problem(400, 'idempotency-key-missing');
    const find = (kind: Line['kind'], of: string) =>
      lines.find((line) => line.kind === kind && line.key === of);
    await atWork.get(awardKey || key);
    if (path === '/awards') {
      if (flaw === 'takes one currency' && (currency ?? 'JPY') !== 'JPY') return problem(400, 'no');
      const wasVoid = find('void', key) !== undefined;
      const isSlow = flaw === 'lets an undo overtake a slow step';
      if (isSlow) await untilTrue(() => find('void', key) !== undefined, 50);
      const earlier = find('award', key) ?? find('refusal', key);
      if (flaw === 'charges twice in one race of ten' && isTenth(key)) await untilRaced(key);
      const isUndone = find('revoke', key) !== undefined && flaw !== 'lives on after its undo';
      const isVoid = isSlow ? wasVoid : find('void', key) !== undefined;
      if (isUndone || isVoid) return problem(409, 'award-voided');
      const isOther = earlier !== undefined && earlier.points !== points;
      if (isOther && flaw !== 'takes another body' && flaw !== 'forgets keys') {
        return problem(409, 'idempotency-key-reused');
      }
      if (points === 0) {
        if (flaw !== 'forgets its refusals') lines.push({ kind: 'refusal', key, orderId, points });
        return problem(422, flaw === 'refuses with another problem' ? 'no' : 'no-points');
      }
      if (earlier === undefined || flaw === 'forgets keys') {
        const line = { kind: 'award', key, orderId, points, currency } as const;
        await book(line, 'forgets a step whose caller hangs up', gone);
      }
      return [
        earlier !== undefined && flaw === 'returns 200 to a repeat' ? 200 : 201,
        {
          ...(flaw !== 'does not name its key' && { awardKey: key }),
          ...(flaw !== 'does not say its amount' && { points }),
        },
      ];
    }
    const award = find('award', awardKey);
    if (award === undefined) {
      if (flaw !== 'leaves no tombstone' && find('void', awardKey) === undefined) {
        lines.push({ kind: 'void', key: awardKey, orderId });
      }
      return [200, { outcome: 'voided' }];
    }
    const isFirst = find('revoke', awardKey) === undefined || flaw === 'undoes twice';
    if (flaw === 'undoes twice in one race of ten' && isTenth(awardKey)) await untilRaced(awardKey);
    const revoked = flaw === 'undoes another amount' ? 1 : award.points;
    if (isFirst) undoneUnder.add(key);
    const isSame = flaw === 'repeats its first answer to an undo' && undoneUnder.has(key);
    if (isFirst) {
      const line = { ...award, kind: 'revoke', points: revoked } as const;
      await book(line, 'forgets an undo whose caller hangs up', gone);
    }
    return [200, { outcome: isFirst || isSame ? 'revoked' : 'already-revoked' }];
  }
}
