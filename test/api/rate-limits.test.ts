import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createCounter } from '../../src/api/hooks/rate-limits.ts';
import { Problem } from '../../src/platform/http/problem.ts';
import { createClientStore } from '../../src/platform/tokens/client-store.ts';
import { digestOfToken, mintToken } from '../../src/platform/tokens/tokens.ts';
import { until } from '../support/until.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiResponse, ApiStack } from './stack.ts';

const PER_MINUTE = 5;
const NOWHERE = '/orders/ORD-0123456789abcdef0123456789abcdef';

// Each test has its own API, because the counters would carry over.
describe('rate limits', () => {
  let api: ApiStack;

  beforeEach(async () => {
    api = await startApi({
      config: { rateLimitPerMinute: PER_MINUTE, trustProxy: ['127.0.0.1'], waitSeconds: 0 },
    });
  });
  afterEach(() => api.stop());

  /** Sends a request with a token, and with X-Forwarded-For if an address is given. */
  const get = async (url: string, token: string, address?: string) => {
    const response = await api.app.inject({
      url,
      headers: {
        authorization: `Bearer ${token}`,
        ...(address === undefined ? {} : { 'x-forwarded-for': address }),
      },
    });
    return response.statusCode;
  };
  const repeat = async <T>(times: number, act: () => Promise<T>): Promise<T[]> => {
    const results: T[] = [];
    for (let done = 0; done < times; done += 1) results.push(await act());
    return results;
  };

  it('return 429 with Retry-After above the limit, and store nothing', async () => {
    const key = randomUUID();
    const taken = await api.post({ key });
    await repeat(PER_MINUTE - 1, () => api.post({ url: `${NOWHERE}/cancel`, body: '{}' }));
    const before = await api.rows();

    const rejected = [
      await api.post({ key }),
      await api.post(),
      await api.post({ body: '{"not JSON' }),
      await api.post({ url: `${NOWHERE}/cancel`, body: '{}' }),
    ];

    assert.equal(taken.status, 202);
    for (const response of rejected) assertLimited(response);
    assert.deepEqual(await api.rows(), before);
    await until(async () => (await api.workflows()) > 0);
    assert.equal(await api.workflows(), 1);
  });

  it('let a client that polls too often still place orders', async () => {
    const { headers } = await api.post();
    const reads = await repeat(PER_MINUTE + 1, () => get(headers['location'] ?? '', 'token-a'));

    assert.equal(reads.at(-1), 429);
    assert.equal((await api.post()).status, 202);
  });

  it('are separate per tenant, operator and address', async () => {
    await repeat(PER_MINUTE, () => get(NOWHERE, 'token-a', '192.0.2.1'));

    assert.deepEqual(
      [
        await get(NOWHERE, 'token-a', '192.0.2.1'),
        await get(NOWHERE, 'token-b', '192.0.2.1'),
        await get(NOWHERE, 'token-ops', '192.0.2.1'),
        await get(NOWHERE, 'token-a', '192.0.2.2'),
        // As some proxies write it: each connection has another port.
        await get(NOWHERE, 'token-a', '192.0.2.1:50123'),
      ],
      [429, 404, 404, 404, 429],
    );
  });

  it('count an IPv6 subnet as one address, because a host can use many', async () => {
    await repeat(PER_MINUTE, () => get(NOWHERE, 'token-a', '2001:db8::1'));

    assert.equal(await get(NOWHERE, 'token-a', '2001:db8::ffff:2'), 429);
    assert.equal(await get(NOWHERE, 'token-a', '2001:db8:1::1'), 404);
  });

  it('apply to token guesses by address, without blocking valid tokens', async () => {
    const guess = (): Promise<number> => get(NOWHERE, mintToken(), '192.0.2.1');
    const token = mintToken();
    const tenant = { kind: 'tenant', name: 'stored' } as const;
    await createClientStore(api.database.pool).add(tenant, digestOfToken(token));
    assert.equal(await get(NOWHERE, token, '192.0.2.1'), 404);

    const guesses = await repeat(PER_MINUTE + 2, guess);

    assert.deepEqual(new Set(guesses.slice(0, PER_MINUTE)), new Set([401]));
    assert.deepEqual(guesses.slice(PER_MINUTE), [429, 429]);
    assert.equal(await get(NOWHERE, 'token-a', '192.0.2.1'), 404);
    assert.equal(await get(NOWHERE, token, '192.0.2.1'), 404);
    assert.equal(await get(NOWHERE, mintToken(), '192.0.2.2'), 401);
  });

  it('apply to public routes and unknown paths', async () => {
    const before = await repeat(PER_MINUTE, () => get('/problems/forbidden', ''));

    assert.deepEqual(new Set(before), new Set([200]));
    for (const url of ['/problems/forbidden', '/', '/no-such-page']) {
      assert.equal(await get(url, ''), 429, url);
    }
  });

  it('last at most a minute, even if the clock is set back', async () => {
    const { now } = Date;
    Date.now = () => now() + 600_000;
    try {
      await get(NOWHERE, 'token-a');
    } finally {
      Date.now = now;
    }
    await repeat(PER_MINUTE - 1, () => get(NOWHERE, 'token-a'));

    assertLimited(await api.get(NOWHERE));
  });

  it('do not apply to probes', async () => {
    for (const probe of ['/healthz', '/startupz', '/readyz', '/metrics']) {
      const responses = await repeat(PER_MINUTE + 1, () => get(probe, ''));

      assert.ok(!responses.includes(429), probe);
    }
  });
});

describe('the requests of a caller', () => {
  it('are counted in a one-minute window that starts with the first', () => {
    let nowMs = 0;
    const { count, check } = createCounter(2, () => nowMs);
    const isLimited = (act: (caller: string) => void, caller: string): string | undefined => {
      try {
        act(caller);
        return undefined;
      } catch (error) {
        assert.ok(error instanceof Problem);
        return error.headers['retry-after'];
      }
    };

    const first = [isLimited(count, 'a'), isLimited(count, 'a'), isLimited(check, 'a')];
    nowMs = 20_000;
    const soon = [isLimited(count, 'a'), isLimited(check, 'a'), isLimited(count, 'b')];
    nowMs = 60_000;
    const later = [isLimited(check, 'a'), isLimited(count, 'a')];

    assert.deepEqual(first, [undefined, undefined, undefined]);
    assert.deepEqual(soon, ['40', '40', undefined]);
    assert.deepEqual(later, [undefined, undefined]);
  });

  it('are forgotten after 20,000 other callers', () => {
    const { count } = createCounter(1);
    count('a');
    count('b');
    for (let other = 0; other < 19_999; other += 1) count(String(other));

    assert.throws(() => count('b'), Problem);
    count('a');
  });
});

describe('a client’s address without a trusted proxy', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi({ config: { rateLimitPerMinute: 1 } });
  });
  after(() => api.stop());

  it('does not come from X-Forwarded-For', async () => {
    const post = (address: string) =>
      api.post({ body: { ...A_BODY, amount: 0 }, headers: { 'x-forwarded-for': address } });

    assert.equal((await post('192.0.2.1')).status, 400);
    assertLimited(await post('192.0.2.2'));
  });
});

function assertLimited(response: ApiResponse): void {
  assert.equal(response.status, 429);
  assert.equal(response.json['type'], '/problems/rate-limited');
  assert.equal(response.headers['content-type'], 'application/problem+json; charset=utf-8');
  assert.match(response.headers['retry-after'] ?? '', /^([1-9]|[1-5][0-9]|60)$/);
  assert.equal(response.headers['idempotent-replayed'], undefined);
}
