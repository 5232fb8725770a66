import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import type { FastifyRequest } from 'fastify';
import type { HttpApp } from '../../../src/platform/http/app.ts';
import { Problem } from '../../../src/platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../../src/platform/http/protocol-problems.ts';
import { buildInventoryApp } from '../../../src/services/inventory/app.ts';
import { buildPaymentApp } from '../../../src/services/payment/app.ts';
import { checksOf } from '../../../src/cli/conformance/checks.ts';
import { CONTRACTS } from '../../../src/cli/conformance/contract.ts';
import type { Contract } from '../../../src/cli/conformance/contract.ts';
import { runChecks } from '../../../src/cli/conformance/run-checks.ts';
import type { Finding } from '../../../src/cli/conformance/run-checks.ts';
import { createCaller } from '../../../src/cli/conformance/service.ts';
import { startService } from '../../services/service-harness.ts';
import { command } from '../command.ts';
import { parseConformance } from '../program.ts';

/** The flaws that a test can give an otherwise correct service. */
type Flaw =
  | 'forgets keys'
  | 'accepts another body'
  | 'compensates twice'
  | 'accepts a step after its compensation'
  | 'leaves no tombstone'
  | 'needs no key'
  | 'has no problem documents'
  | 'charges twice in one race of ten'
  | 'compensates twice in one race of ten'
  | 'lets a compensation overtake a slow step'
  | 'forgets its rejections'
  | 'rejects with another problem type'
  | 'omits the amount'
  | 'does not name its key'
  | 'compensates another amount'
  | 'replays its first response to a compensation'
  | 'forgets a step whose caller disconnects'
  | 'forgets a compensation whose caller disconnects'
  | 'returns 200 to a repeat'
  | 'is behind a gateway'
  | 'records everything in one currency'
  | 'accepts only one currency'
  | 'has no amounts in its ledger'
  | 'needs a second for each outcome, and starts over if it is retried sooner';

describe('conformance', () => {
  it('the payment service keeps every clause', async () => {
    assert.deepEqual(await notKeptBy('payment'), []);
  });

  it('the inventory service keeps every clause', async () => {
    assert.deepEqual(await notKeptBy('inventory'), []);
  });

  for (const [name, flaw, sabotage] of [
    ['inventory', 'keeps a partial reservation after a rejection', reserveItemByItem],
    ['inventory', 'returns 404 for a SKU that it does not know', returnNotFoundFor('NO-SUCH-SKU')],
    ['payment', 'returns 404 for a token that it does not know', returnNotFoundFor('pm_unknown')],
  ] as const) {
    it(`a service that ${flaw} breaks refusal`, async () => {
      assert.deepEqual(await notKeptBy(name, ['refusal'], sabotage), ['refusal']);
    });
  }

  it('a payment service that rejects a field that it does not know breaks only extra-fields', async () => {
    assert.deepEqual(await notKeptBy('payment', undefined, rejectDescription), ['extra-fields']);
  });

  it('a payment service that compares such a field between repeats breaks extra-fields', async () => {
    const broken = await notKeptBy('payment', ['extra-fields'], compareWholeBodies());

    assert.deepEqual(broken, ['extra-fields']);
  });

  for (const [name, build] of [
    ['payment', buildPaymentApp],
    ['inventory', buildInventoryApp],
  ] as const) {
    it(`names the field that contradicts a 201 of the ${name} service`, async () => {
      const service = await startService(name, (deps) =>
        build(deps).addHook('onSend', (_request, { statusCode }, body: string) =>
          Promise.resolve(statusCode === 201 ? body.replace('{', '{"state":"refused",') : body),
        ),
      );
      try {
        if (name === 'inventory') await service.send('PUT', '/stock/DEFAULT', { onHand: 100 });

        const [finding] = await findingsOf(service.port, CONTRACTS[name], ['step']);

        assert.equal(finding!.isKept, false);
        assert.match(finding!.seen!, /its "state" is refused/);
      } finally {
        await service.stop();
      }
    });
  }

  for (const [flaw, broken] of [
    [undefined, []],
    ['forgets keys', ['repeat', 'race', 'other-body']],
    ['accepts another body', ['other-body', 'refusal']],
    ['compensates twice', ['undo', 'undo-race']],
    ['accepts a step after its compensation', ['after-undo', 'overtaking']],
    ['leaves no tombstone', ['tombstone']],
    ['needs no key', ['key-required']],
    ['has no problem documents', ['other-body', 'after-undo', 'tombstone']],
    ['charges twice in one race of ten', ['race']],
    ['compensates twice in one race of ten', ['undo-race']],
    ['lets a compensation overtake a slow step', ['overtaking']],
    ['forgets its rejections', ['refusal']],
    ['rejects with another problem type', ['refusal']],
    ['omits the amount', ['step']],
    ['does not name its key', ['step']],
    ['compensates another amount', ['undo', 'undo-race', 'after-undo', 'overtaking']],
    // Stripe does this, and the worker accepts it.
    ['replays its first response to a compensation', []],
    ['forgets a step whose caller disconnects', ['given-up']],
    ['forgets a compensation whose caller disconnects', ['given-up']],
    ['returns 200 to a repeat', []],
    ['is behind a gateway', []],
    ['records everything in one currency', ['step']],
    ['accepts only one currency', []],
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

  it('reports what it could not check, and what it did not try', async () => {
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

  it('accepts an inventory response without the step key, as the worker does', async () => {
    const { needsKey } = CONTRACTS.inventory.step;
    const contract = { ...AWARDS, step: { ...AWARDS.step, needsKey } };

    const findings = await withFlawed('does not name its key', (port) =>
      findingsOf(port, contract, ['step']),
    );

    assert.deepEqual(
      findings.map(({ isKept }) => isKept),
      [true],
    );
  });

  it('follows Retry-After until its patience runs out', async () => {
    const flaw = 'needs a second for each outcome, and starts over if it is retried sooner';
    const [patient, impatient] = await withFlawed(flaw, (port) =>
      Promise.all([2_000, 500].map((patienceMs) => findingsOf(port, AWARDS, ['undo'], patienceMs))),
    );

    assert.deepEqual(
      patient?.map(({ isKept }) => isKept),
      [true],
    );
    assert.match(
      impatient?.[0]?.seen ?? '',
      /^CHECK-\S+: it returned 503 .*; not compensated: it returned 503 /,
    );
  });

  it('reports every clause as broken if nothing listens', async () => {
    const port = await withFlawed(undefined, (number) => Promise.resolve(number));

    const findings = await findingsOf(port, AWARDS);

    const tried = findings.filter(({ isKept }) => isKept !== null);
    assert.ok(tried.length >= 10);
    assert.ok(tried.every(({ isKept, seen }) => !isKept && /ECONNREFUSED/.test(seen ?? '')));
  });

  it('parses the options for your own step, and names a missing one', async () => {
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

  it('overrides parts of the payment contract, and keeps the rest', () => {
    const payment = ['payment', '--url', 'http://127.0.0.1:1'];
    const body = { amount: 500, currency: 'EUR', paymentMethod: 'tok_visa' };
    const rejected = { paymentMethod: 'tok_declined' };
    const own = ['--step-body', JSON.stringify(body), '--refused-body', JSON.stringify(rejected)];

    const request = parseConformance([...payment, ...own, '--ledger', '', '--patience', '30']);

    assert.throws(() => parseConformance([...payment, '--patience', 'long']), /number of seconds/);
    const { step, compensation } = CONTRACTS.payment;
    assert.deepEqual(request, {
      service: 'payment',
      contract: {
        step: { ...step, body, rejectedBodies: [rejected, ...step.rejectedBodies] },
        compensation,
        ledgerPath: undefined,
      },
      url: 'http://127.0.0.1:1',
      patienceMs: 30_000,
    });
  });
});

const AWARDS: Contract = {
  step: {
    path: '/awards',
    body: { points: 10 },
    otherBody: { points: 20 },
    rejectedBodies: [],
    rejectionProblem: undefined,
    needsKey: true,
    echoedFields: [],
    checksState: false,
  },
  compensation: {
    path: '/revocations',
    keyField: 'awardKey',
    outcome: 'revoked',
    repeatOutcome: 'already-revoked',
  },
  ledgerPath: '/ledger',
};

/** Adds the parts of a contract that have no command-line option. */
const ALL_OF_AWARDS: Contract = {
  ...AWARDS,
  step: {
    ...AWARDS.step,
    body: { points: 10, currency: 'JPY' },
    otherBody: { points: 20 },
    otherCurrency: { currency: 'EUR' },
    rejectedBodies: [{ points: 0 }],
    rejectionProblem: 'no-points',
    echoedFields: ['points'],
  },
};

/** @param clauses defaults to all of them. */
function findingsOf(
  port: number,
  contract: Contract,
  clauses?: readonly string[],
  patienceMs = 2_000,
): Promise<readonly Finding[]> {
  const address = { url: `http://127.0.0.1:${port}`, token: undefined };
  const checks = checksOf(createCaller(address, contract, patienceMs), contract);
  return runChecks(checks.filter(({ clause }) => clauses?.includes(clause) ?? true));
}

const brokenClauses = async (port: number, contract: Contract) =>
  (await findingsOf(port, contract)).filter(({ isKept }) => !isKept).map(({ clause }) => clause);

/**
 * The clauses that a bundled service breaks, or that cannot be fully checked. @param sabotage runs before each handler.
 */
async function notKeptBy(
  name: 'payment' | 'inventory',
  clauses?: readonly string[],
  sabotage: (app: HttpApp, request: FastifyRequest) => Promise<void> = () => Promise.resolve(),
): Promise<readonly string[]> {
  const build = name === 'payment' ? buildPaymentApp : buildInventoryApp;
  const service = await startService(name, (deps) => {
    const app = build(deps);
    app.addHook('preHandler', (request) => sabotage(app, request));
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

/** Reserves each item under its own key, like a service that can only reserve one SKU at a time. */
async function reserveItemByItem(app: HttpApp, request: FastifyRequest): Promise<void> {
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

function returnNotFoundFor(unknown: string) {
  return (_app: HttpApp, { body }: FastifyRequest): Promise<void> =>
    JSON.stringify(body ?? {}).includes(unknown)
      ? Promise.reject(new Problem(PROTOCOL_PROBLEMS['not-found']))
      : Promise.resolve();
}

const rejectDescription = (_app: HttpApp, { body }: FastifyRequest): Promise<void> =>
  'description' in Object(body)
    ? Promise.reject(new Problem(PROTOCOL_PROBLEMS['validation-failed']))
    : Promise.resolve();

function compareWholeBodies() {
  const bodies = new Map<unknown, string>();
  return (_app: HttpApp, { url, headers, body }: FastifyRequest): Promise<void> => {
    const text = JSON.stringify(body);
    return url === '/charges' && bodies.getOrInsert(headers['idempotency-key'], text) !== text
      ? Promise.reject(new Problem(PROTOCOL_PROBLEMS['idempotency-key-reused']))
      : Promise.resolve();
  };
}

interface Entry {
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
  const entries: Entry[] = [];
  let calls = 0;
  const looked: string[] = [];
  const raced = new Set<string>();
  const compensatedKeys = new Set<string>();
  const readyAt = new Map<string, number>();
  const inFlight = new Map<string, Promise<void>>();
  const server = createServer((request, response) => {
    const gone = new Promise<true>((resolve) => response.once('close', () => resolve(true)));
    const responding = async () => {
      const url = new URL(request.url ?? '/', 'http://service');
      const isGateway = flaw === 'is behind a gateway';
      if (isGateway && !request.headers['user-agent']) return response.writeHead(403).end();
      // It is redeployed once.
      if (isGateway && (calls += 1) === 1) return response.writeHead(404).end('no route');
      if (request.method === 'GET') {
        const orderId = url.searchParams.get('orderId');
        const effects = entries.filter(
          (entry) =>
            entry.orderId === orderId && (entry.kind === 'award' || entry.kind === 'revoke'),
        );
        const isBare = flaw === 'has no amounts in its ledger';
        return response.end(JSON.stringify(isBare ? effects.map(({ kind }) => kind) : effects));
      }
      const chunks: Buffer[] = [];
      for await (const chunk of request) chunks.push(chunk as Buffer);
      const body = JSON.parse(Buffer.concat(chunks).toString()) as Record<string, never>;
      const key = String(request.headers['idempotency-key'] ?? '');
      const [status, document] = isReady(key)
        ? await respondTo(url.pathname, key, body, gone)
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
    // A caller that disconnects before its body arrives gets no response.
    responding().catch(() => response.destroy());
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

  /** Waits until a second call has also read the key, even if a busy machine delays that call. */
  async function untilRaced(key: string): Promise<void> {
    looked.push(key);
    await untilTrue(() => looked.filter((other) => other === key).length > 1, 200);
  }

  /** True for every tenth distinct key, so the service passes nine races of ten. */
  function isTenth(key: string): boolean {
    raced.add(key);
    return ([...raced].indexOf(key) + 1) % 10 === 0;
  }

  /** Waits 900 ms instead of a second, because clocks and timers differ slightly. */
  function isReady(key: string): boolean {
    if (!flaw?.startsWith('needs a second') || Date.now() >= (readyAt.get(key) ?? Infinity)) {
      return true;
    }
    readyAt.set(key, Date.now() + 900);
    return false;
  }

  /** Writes an entry. With the flaw this takes a while, and the key is lost if the caller disconnects. */
  async function record(entry: Entry, forgettingFlaw: Flaw, gone: Promise<true>): Promise<void> {
    entries.push(entry);
    if (flaw !== forgettingFlaw) return;
    const working = Promise.race([gone, sleep(50, false)]).then((isLost) => {
      if (isLost) entries[entries.indexOf(entry)] = { ...entry, key: `${entry.key}:lost` };
    });
    inFlight.set(entry.key, working);
    await working;
  }

  async function untilTrue(isTrue: () => boolean, patienceMs: number): Promise<void> {
    for (let waitedMs = 0; waitedMs < patienceMs && !isTrue(); waitedMs += 10) await sleep(10);
  }

  function problem(status: number, slug: string): [number, object] {
    return [status, flaw === 'has no problem documents' ? { slug } : { type: `/problems/${slug}` }];
  }

  async function respondTo(
    path: string,
    key: string,
    body: Partial<Pick<Entry, 'orderId' | 'points' | 'currency'>> & { readonly awardKey?: string },
    gone: Promise<true>,
  ): Promise<[number, object]> {
    const { orderId = '', points = 0, awardKey = '' } = body;
    const currency = flaw === 'records everything in one currency' ? 'JPY' : body.currency;
    if (key === '' && flaw !== 'needs no key') return problem(400, 'idempotency-key-missing');
    const find = (kind: Entry['kind'], of: string) =>
      entries.find((entry) => entry.kind === kind && entry.key === of);
    await inFlight.get(awardKey || key);
    if (path === '/awards') {
      if (flaw === 'accepts only one currency' && (currency ?? 'JPY') !== 'JPY')
        return problem(400, 'no');
      const wasVoid = find('void', key) !== undefined;
      const isSlow = flaw === 'lets a compensation overtake a slow step';
      if (isSlow) await untilTrue(() => find('void', key) !== undefined, 50);
      const earlier = find('award', key) ?? find('refusal', key);
      if (flaw === 'charges twice in one race of ten' && isTenth(key)) await untilRaced(key);
      const isCompensated =
        find('revoke', key) !== undefined && flaw !== 'accepts a step after its compensation';
      const isVoid = isSlow ? wasVoid : find('void', key) !== undefined;
      if (isCompensated || isVoid) return problem(409, 'award-voided');
      const isOther = earlier !== undefined && earlier.points !== points;
      if (isOther && flaw !== 'accepts another body' && flaw !== 'forgets keys') {
        return problem(409, 'idempotency-key-reused');
      }
      if (points === 0) {
        if (flaw !== 'forgets its rejections')
          entries.push({ kind: 'refusal', key, orderId, points });
        return problem(422, flaw === 'rejects with another problem type' ? 'no' : 'no-points');
      }
      if (earlier === undefined || flaw === 'forgets keys') {
        const entry = { kind: 'award', key, orderId, points, currency } as const;
        await record(entry, 'forgets a step whose caller disconnects', gone);
      }
      return [
        earlier !== undefined && flaw === 'returns 200 to a repeat' ? 200 : 201,
        {
          ...(flaw !== 'does not name its key' && { awardKey: key }),
          ...(flaw !== 'omits the amount' && { points }),
        },
      ];
    }
    const award = find('award', awardKey);
    if (award === undefined) {
      if (flaw !== 'leaves no tombstone' && find('void', awardKey) === undefined) {
        entries.push({ kind: 'void', key: awardKey, orderId });
      }
      return [200, { outcome: 'voided' }];
    }
    const isFirst = find('revoke', awardKey) === undefined || flaw === 'compensates twice';
    if (flaw === 'compensates twice in one race of ten' && isTenth(awardKey))
      await untilRaced(awardKey);
    const revoked = flaw === 'compensates another amount' ? 1 : award.points;
    if (isFirst) compensatedKeys.add(key);
    const isSame =
      flaw === 'replays its first response to a compensation' && compensatedKeys.has(key);
    if (isFirst) {
      const entry = { ...award, kind: 'revoke', points: revoked } as const;
      await record(entry, 'forgets a compensation whose caller disconnects', gone);
    }
    return [200, { outcome: isFirst || isSame ? 'revoked' : 'already-revoked' }];
  }
}
