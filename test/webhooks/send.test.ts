import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:http';
import { retryDelayMs } from '../../src/webhooks/backoff.ts';
import { targetOf } from '../../src/webhooks/credentials.ts';
import { fixedLookup, send } from '../../src/webhooks/send.ts';
import { newSecret } from '../../src/webhooks/signature.ts';
import { createSlots } from '../../src/webhooks/slots.ts';
import { startReceiver, verify, withStatus } from './support.ts';
import type { Receiver, Respond } from './support.ts';

const MESSAGE = {
  eventId: 'evt_1',
  body: '{"type":"注文 ✓"}',
  secrets: [newSecret(), newSecret()],
};

describe('a webhook request', () => {
  let receiver: Receiver;
  const sendTo = async (respond: Respond, options = {}) => {
    receiver = await startReceiver(respond);
    return send(receiver.url, MESSAGE, { allowPrivate: true, ...options });
  };
  afterEach(() => receiver.close());

  it('verifies under each of its secrets, but under no other and not with another body', async () => {
    const { error } = await sendTo(withStatus(200));

    const request = receiver.received[0]!;
    assert.equal(error, null);
    for (const secret of MESSAGE.secrets) assert.equal(verify(secret, request).type, '注文 ✓');
    assert.throws(() => verify(newSecret(), request));
    assert.throws(() => verify(MESSAGE.secrets[0]!, { ...request, body: '{}' }));
  });

  it('follows no redirect', async () => {
    const { statusCode, error } = await sendTo(withStatus(307, { location: '/elsewhere' }));

    assert.deepEqual([statusCode, error], [307, 'The receiver returned 307.']);
    assert.equal(receiver.received.length, 1);
  });

  it('lets a receiver finish its response after the status', async () => {
    let isCutOff: boolean | undefined;
    const { error } = await sendTo((response) => {
      response.writeHead(200).flushHeaders();
      setTimeout(() => {
        isCutOff = response.destroyed;
        response.end();
      }, 600);
    });

    assert.deepEqual([error, isCutOff], [null, false]);
  });

  it('counts a 200 whose body outlasts the timeout or the size limit', async () => {
    const endless = await sendTo((response) => response.writeHead(200).write('never ends'), {
      timeoutMs: 2_000,
    });
    receiver.close();
    const large = await sendTo(
      (response) => response.writeHead(200).write(Buffer.alloc(2_000_000)),
      { timeoutMs: 600_000 },
    );

    assert.deepEqual([endless.error, large.error], [null, null]);
  });

  it('succeeds on a 200 whose headers are large or malformed', async () => {
    const raw =
      (headers: string): Respond =>
      (response) =>
        response.socket?.end(`HTTP/1.1 200 OK\r\n${headers}\r\n`);
    for (const headers of [
      `x-large: ${'a'.repeat(18_000)}\r\n`,
      `set-cookie: ${'a'.repeat(200)}\r\n`.repeat(3_000),
      'x-control: a\x01b\r\n',
      'content-length: 5\r\ntransfer-encoding: chunked\r\n',
    ]) {
      assert.equal((await sendTo(raw(headers))).error, null, headers.slice(0, 20));
      receiver.close();
    }
    assert.match((await sendTo(raw(`x: ${'a'.repeat(2 ** 20)}\r\n`))).error ?? '', /exceed 1 MiB/);
  });

  it('keeps the start of a failed response, even if that is long, binary, cut or never ends', async () => {
    for (const [respond, start] of [
      [(response) => response.writeHead(500).end('😀'.repeat(50_000)), '😀'.repeat(1_000)],
      [(response) => response.writeHead(500).end(Buffer.from([97, 0, 255])), 'a\uFFFD'],
      [(response) => response.writeHead(500).write('cut', () => response.socket?.end()), 'cut'],
      [(response) => response.writeHead(500).write('never ends'), 'never ends'],
    ] satisfies [Respond, string][]) {
      const { statusCode, response } = await sendTo(respond);
      assert.deepEqual([statusCode, response], [500, start]);
      receiver.close();
    }
  });

  it('sends a URL’s credentials decoded, and masks them in the response', async () => {
    receiver = await startReceiver((response, count) => {
      const header = receiver.received[count - 1]?.headers['authorization'] ?? '';
      const decoded = Buffer.from(header.slice('Basic '.length), 'base64').toString();
      response.writeHead(401).end(`${header} ${JSON.stringify(decoded)}`);
    });
    for (const [written, meant, masked] of [
      ['jo%40shop:p%3A%2F%22w%25', 'jo@shop:p:/"w%', '***:***'],
      ['jö:100%', 'jö:100%', '***:***'],
      ['key_1', 'key_1:', '***:'],
      [':p@w+', ':p@w+', ':***'],
    ] as const) {
      const { url, credentials = null } = targetOf(receiver.url.replace('//', `//${written}@`));

      const { response } = await send(url, { ...MESSAGE, credentials }, { allowPrivate: true });

      assert.equal(url, `${receiver.url.replace('//', '//***@')}/`);
      assert.equal(
        receiver.received.at(-1)?.headers['authorization'],
        `Basic ${Buffer.from(meant).toString('base64')}`,
      );
      assert.equal(response, `Basic *** "${masked}"`);
    }
  });

  it('times out', async () => {
    const attempt = await sendTo(() => undefined, { timeoutMs: 50 });

    assert.deepEqual(attempt, { statusCode: null, error: 'No response within 0.05 s.' });
  });

  it('fails on a cut connection and on a protocol switch, without naming the host', async () => {
    for (const respond of [
      (response) => response.destroy(),
      withStatus(101, { connection: 'upgrade', upgrade: 'other' }),
    ] satisfies Respond[]) {
      assert.equal((await sendTo(respond)).error, 'The connection failed: ECONNRESET.');
      receiver.close();
    }
  });

  it('does not count a 101 without an upgrade as accepted', async () => {
    const { statusCode, error } = await sendTo((response) =>
      response.socket?.end('HTTP/1.1 101 Switching Protocols\r\n\r\n'),
    );

    assert.deepEqual([statusCode, error], [101, 'The receiver returned 101.']);
  });

  it('does not connect to a loopback address, even if only DNS reveals it', async () => {
    receiver = await startReceiver();
    let connections = 0;
    receiver.server.on('connection', () => (connections += 1));
    const options = { allowPrivate: false, resolve: () => Promise.resolve(['127.0.0.1']) };

    for (const host of ['127.0.0.1', '2130706433', '[::ffff:127.0.0.1]', 'rebound.example']) {
      const { error } = await send(receiver.url.replace('127.0.0.1', host), MESSAGE, options);
      assert.match(error ?? '', /private/, host);
    }
    assert.equal(connections, 0);
  });

  it('connects to the checked address, and keeps the name as its Host', async () => {
    receiver = await startReceiver();
    const url = new URL(receiver.url.replace('127.0.0.1', 'shop.example'));
    const lookup = fixedLookup([{ address: '127.0.0.1', family: 4 }]);

    // With a family, Node asks for one address. Without, it asks for all.
    for (const options of [{}, { family: 4 }])
      await once(get(url, { ...options, lookup, agent: false }), 'response');

    assert.deepEqual(
      receiver.received.map(({ headers }) => headers['host']),
      [url.host, url.host],
    );
  });
});

describe('the delay before a webhook retry', () => {
  const HOUR_MS = 3_600_000;

  it('is at most 5 s at first and 4 h at last, with jitter', () => {
    const first = Array.from({ length: 50 }, () => retryDelayMs(1));

    assert.ok(first.every((ms) => ms >= 3_750 && ms <= 5_000));
    assert.ok(new Set(first).size > 1);
    assert.ok(retryDelayMs(5_000) >= 3 * HOUR_MS && retryDelayMs(5_000) <= 4 * HOUR_MS);
  });

  it('follows Retry-After in seconds or as a date, up to 4 h', () => {
    assert.equal(retryDelayMs(1, '120'), 120_000);
    assert.ok(retryDelayMs(1, new Date(Date.now() + HOUR_MS).toUTCString()) > HOUR_MS / 2);
    assert.equal(retryDelayMs(1, '9'.repeat(400)), 4 * HOUR_MS);
    for (const useless of ['0', '-1', 'soon', '']) {
      const ms = retryDelayMs(1, useless);
      assert.ok(ms >= 3_750 && ms <= 5_000, useless);
    }
  });
});

describe('webhook slots', () => {
  it('are limited per endpoint and overall, and busy endpoints leave some for others', () => {
    const take = createSlots();
    const takeAll = (id: string) =>
      Array.from({ length: 20 }, () => take(id)).filter((free) => free !== undefined);

    const taken = Array.from({ length: 70 }, (_, index) => takeAll(`endpoint-${index}`));

    assert.deepEqual(
      taken.map((slots) => slots.length),
      [10, 10, 10, 10, ...Array<number>(60).fill(1), ...Array<number>(6).fill(0)],
    );
    taken[0]![0]!();
    assert.equal(takeAll('another').length, 1);
  });

  it('leave half of an endpoint’s to the event types that it accepts', () => {
    const take = createSlots();
    const count = (isFailing: boolean) =>
      Array.from({ length: 20 }, () => take('one', isFailing)).filter(Boolean).length;

    assert.deepEqual([count(true), count(false)], [5, 5]);
  });
});
