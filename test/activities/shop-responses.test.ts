import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { shopStepActivities } from '../../src/activities/checks-and-steps.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { anOrder } from '../support/orders.ts';

const stepKey = 'ORD-1:own';
const CALL = { key: stepKey, orderId: 'ORD-1', name: 'own' };

describe('what a shop’s own service returns:', () => {
  let server: LocalServer;
  let respond: RequestListener;
  before(async () => {
    server = await startServer((request, response) => respond(request, response));
  });
  after(() => server.close());

  /** @returns `done`, or the message of an error that is retried. @throws any other. */
  async function call(
    kind: 'check' | 'step' | 'compensation',
    path = '/own',
    hasWaited = false,
  ): Promise<string> {
    const entry = `own=${server.url}${path}`;
    const { shopServices } = parseConfig({ ORDER_CHECKS: entry, ORDER_STEPS: entry });
    const order = { input: anOrder(), userId: 'ada', reference: null, metadata: {}, steps: [] };
    const activities = shopStepActivities(shopServices, () => Promise.resolve(order));
    const attempt = {
      signal: new AbortController().signal,
      retryDelayMs: () => undefined,
      hasWaited,
    };
    const run = {
      check: () => activities.runCheck(CALL, attempt),
      step: () => activities.runCustomStep(CALL, attempt),
      compensation: () => activities.compensateCustomStep({ ...CALL, stepKey }, attempt),
    }[kind];
    return new MockActivityEnvironment({}, { logger: new DefaultLogger('ERROR') }).run(run).then(
      () => 'done',
      (error: unknown) => {
        if (!(error instanceof ApplicationFailure) || error.nonRetryable) throw error;
        return error.message;
      },
    );
  }

  function respondWith(status: number, body: unknown): void {
    const sent = typeof body === 'string' ? body : JSON.stringify(body);
    respond = (_request, response) => response.writeHead(status).end(sent);
  }

  for (const fields of [
    { status: 'card_expired' },
    { status: 'pending_review' },
    { decision: 'deny' },
    { status: 'passed' },
    { success: true },
    { error: null },
    { code: 'too-risky' },
    { 判定: '拒否' },
  ]) {
    it(`${JSON.stringify(fields)} is no success, and the error names the field`, async () => {
      const expected = `it has "${Object.keys(fields).join()}", but a success has only "stepKey" and "details"`;
      for (const status of [200, 201, 203]) {
        respondWith(status, { stepKey, details: {}, ...fields });
        for (const kind of ['check', 'step'] as const) {
          const message = await call(kind);
          assert.ok(message.includes(expected), message);
        }
      }
    });
  }

  for (const [kind, status, fields, expected] of [
    ['check', 200, {}, /^done$/],
    ['check', 201, { details: { decision: 'review' } }, /^done$/],
    ['step', 200, { details: null }, /^done$/],
    ['step', 201, { details: { status: 'pending' } }, /^done$/],
    ['step', 203, {}, /^done$/],
    ['check', 200, { stepKey: 'ORD-2:own' }, /"stepKey" is not the Idempotency-Key/],
    ['step', 201, { stepKey: 'ORD-2:own' }, /"stepKey" is not the Idempotency-Key/],
    ['check', 202, { status: 'pending' }, /cannot wait/],
    ['step', 202, { status: 'queued' }, /waits with 202 and the status "pending"/],
    ['check', 200, { decision: 'deny' }, /return 422 order-rejected$/],
    ['step', 201, { status: 'pending' }, /To wait, return 202$/],
    ['step', 201, { a: 1, b: 1, c: 1, d: 1, e: 1, f: 1, g: 1 }, /"d", "e" and 2 more, but/],
    ['step', 201, { 'ada@shop.example\0': 1 }, /it has a field with an unusual name, but/],
  ] as const) {
    it(`a ${kind}’s ${status} ${JSON.stringify(fields)} is ${expected.source}`, async () => {
      respondWith(status, { stepKey, ...fields });

      assert.match(await call(kind), expected);
    });
  }

  for (const [status, body, expected] of [
    [200, `<b>Warning</b>: SECRET in x.php\n{"stepKey":"${stepKey}"}`, /text before its JSON/],
    [200, `{"stepKey":"${stepKey}"}SECRET`, /has text after it/],
    [200, [{ stepKey, note: 'SECRET' }], /it is an array/],
    [200, '<html>SECRET</html>', /it is not JSON/],
    [200, '', /it is empty/],
    [201, { note: 'SECRET' }, /has no "stepKey"|"outcome" is not compensated/],
    [422, { detail: [{ input: 'SECRET' }] }, /without a problem document.*order-saga conformance/],
    [422, { detail: { type: '/problems/order-rejected' } }, /order-saga conformance/],
  ] as const) {
    it(`the error for ${status} ${JSON.stringify(body)} names the flaw, and quotes nothing`, async () => {
      respondWith(status, body);

      for (const kind of ['check', 'step', 'compensation'] as const) {
        const message = await call(kind);
        assert.match(message, expected);
        assert.doesNotMatch(message, /SECRET/);
      }
    });
  }

  it('a 404 ends a step at its first call, but not once it waits', async () => {
    respondWith(404, { type: '/problems/not-found' });

    await assert.rejects(call('step'), { type: 'StepRejected', nonRetryable: true });
    assert.match(await call('step', '/own', true), /returned 404 not-found/);
  });

  for (const status of [301, 302]) {
    it(`a ${status} that adds a slash is followed, with the key and the body`, async () => {
      respond = (request, response) => {
        const [path, query] = request.url!.split('?');
        if (!path!.endsWith('/'))
          return void response.writeHead(status, { location: `${path}/?${query}` }).end();
        void text(request).then((sent) => {
          const isSame = request.method === 'POST' && sent.includes('ORD-1') && query === 'k=a%20b';
          const body = { stepKey: request.headers['idempotency-key'], outcome: 'compensated' };
          response
            .writeHead(isSame ? 200 : 500)
            .end(JSON.stringify(path!.includes('comp') ? body : { stepKey }));
        });
      };

      assert.equal(await call('compensation', '/awards/?k=a%20b'), 'done');
      assert.equal(await call('step', '/awards?k=a%20b'), 'done');
    });
  }

  for (const location of ['/login/', '/own/?next=1', '/own//']) {
    it(`a 302 to ${location} is not followed`, async () => {
      respond = ({ url }, response) =>
        url === '/own'
          ? response.writeHead(302, { location }).end()
          : response.writeHead(201).end(JSON.stringify({ stepKey }));

      assert.match(await call('step'), /302, a redirect/);
    });
  }
});
