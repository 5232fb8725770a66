import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import {
  ActivityCancellationDetails,
  ApplicationFailure,
  CancelledFailure,
} from '@temporalio/common';
import { defaultActivityInfo, MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { createActivities } from '../../src/activities/index.ts';
import { createOverflowQueues } from '../../src/pacing/overflow-queues.ts';
import type { StepContext, StepRecord } from '../../src/saga/common/index.ts';
import { stepInterceptor } from '../../src/saga/worker/step-interceptor.ts';
import type { OrderRow } from '../../src/orders/store/order-rows.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';

const CHARGE = {
  key: 'ORD-1:pay',
  orderId: 'ORD-1',
  amountMinor: 1_000,
  currency: 'JPY',
  paymentMethod: 'pm_ok',
};
const REFUND = { key: 'ORD-1:comp:pay', orderId: 'ORD-1', chargeKey: 'ORD-1:pay' };
const RESERVATION = {
  key: 'ORD-1:inv',
  orderId: 'ORD-1',
  items: [{ sku: 'DEFAULT', quantity: 1 }],
};
const { workflowId: WORKFLOW_ID, runId: RUN_ID } = defaultActivityInfo.workflowExecution!;
const DONE = { status: 201, body: { chargeKey: CHARGE.key, amount: 1_000 } };

interface Scripted {
  readonly status: number;
  readonly body?: unknown;
  readonly headers?: Record<string, string>;
}
const problem = (status: number, slug: string): Scripted => ({
  status,
  body: { type: `/problems/${slug}` },
});
const repeat = (more: object): Scripted => ({ status: 200, body: { ...DONE.body, ...more } });
const DECLINED_ELSEWHERE: Scripted = {
  status: 402,
  body: { type: 'https://docs.pay.example/problems/payment-declined', status: 402 },
};

const GATEWAY_ERRORS = Object.entries<Scripted>({
  '404 in plain text': { status: 404, body: '404 page not found' },
  '404 without a body': { status: 404 },
  '404 in JSON': { status: 404, body: { message: 'no Route matched with those values' } },
  '404 of type about:blank': { status: 404, body: { type: 'about:blank', status: 404 } },
  '404 of its own type': { status: 404, body: { type: 'https://gw.example/problems/no-route' } },
  '400 in HTML': { status: 400, body: '<h1>400 Bad Request</h1>' },
  '405 in HTML': { status: 405, body: '<h1>405 Not Allowed</h1>' },
  '422 in JSON': { status: 422, body: { error: 'blocked' } },
}).map(([name, scripted]) => [`a gateway's ${name}`, scripted, 'StepUnknown'] as const);

describe('step activities', () => {
  let server: Server;
  let respond: (request: IncomingMessage, response: ServerResponse) => void;
  let row: Pick<OrderRow, 'decision' | 'steps'> | 'down' | undefined;
  let onRead: () => void;
  let requests: (Pick<IncomingMessage, 'url' | 'headers'> & { readonly body: string })[];

  before(async () => {
    server = createServer((request, response) => {
      let body = '';
      request.setEncoding('utf8');
      request.on('data', (chunk: string) => (body += chunk));
      request.on('end', () => {
        requests.push({ url: request.url, headers: request.headers, body });
        respond(request, response);
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
  });
  beforeEach(() => {
    row = undefined;
    onRead = () => undefined;
    requests = [];
  });
  after(() => {
    server.closeAllConnections();
    server.close();
  });

  describe('classify the response to a forward call:', () => {
    const rows: readonly (readonly [string, Scripted, string])[] = [
      ['the documented 201', DONE, 'done'],
      ['201 for another amount', { status: 201, body: { ...DONE.body, amount: 1 } }, 'StepUnknown'],
      [
        '201 for another key',
        { status: 201, body: { ...DONE.body, chargeKey: 'x' } },
        'StepUnknown',
      ],
      ['201 that is not JSON', { status: 201, body: '<html>' }, 'StepUnknown'],
      ['200 for a repeat', { ...DONE, status: 200 }, 'done'],
      ['203 through a proxy', { ...DONE, status: 203 }, 'done'],
      ['200 that says "succeeded"', repeat({ status: 'succeeded', currency: 'jpy' }), 'done'],
      ['200 that says "pending"', repeat({ status: 'pending' }), 'StepUnknown'],
      ['200 that says "refunded"', repeat({ state: 'refunded' }), 'StepUnknown'],
      ['200 with an error', repeat({ error: { code: 'card_declined' } }), 'StepUnknown'],
      ['200 for another amount', repeat({ amount: 1 }), 'StepUnknown'],
      ['200 for another currency', repeat({ currency: 'USD' }), 'StepUnknown'],
      ['200 for another order', repeat({ orderId: 'ORD-2' }), 'StepUnknown'],
      ['202 with the right body', { ...DONE, status: 202 }, 'StepUnknown'],
      ['201 without a body', { status: 201 }, 'StepUnknown'],
      ['204', { status: 204 }, 'StepUnknown'],
      ['402 from the service', problem(402, 'payment-declined'), 'PaymentDeclined'],
      ['422 from the service', problem(422, 'payment-declined'), 'PaymentDeclined'],
      ['402 from a proxy', { status: 402, body: 'pay for the proxy' }, 'StepUnknown'],
      ['402 with an absolute type', DECLINED_ELSEWHERE, 'PaymentDeclined'],
      [
        '402 whose document says 503',
        { status: 402, body: { type: '/problems/payment-declined', status: 503 } },
        'StepUnknown',
      ],
      ['200 with a decline', problem(200, 'payment-declined'), 'StepUnknown'],
      ['502 with a decline', problem(502, 'payment-declined'), 'StepUnknown'],
      ...GATEWAY_ERRORS,
      ['409 voided', problem(409, 'charge-voided'), 'StepVoided'],
      ['409 key reused', problem(409, 'idempotency-key-reused'), 'StepRejected'],
      ['409 key in use', problem(409, 'request-in-progress'), 'StepUnknown'],
      ...[400, 404, 405, 413, 415].map(
        (status) => [`${status}`, problem(status, 'validation-failed'), 'StepRejected'] as const,
      ),
      ...[301, 302, 307, 401, 403, 408, 425, 500, 502, 503, 504].map(
        (status) => [`${status}`, problem(status, 'whatever'), 'StepUnknown'] as const,
      ),
      ['429', problem(429, 'whatever'), 'StepLimited'],
    ];
    for (const [name, scripted, expected] of rows) {
      it(`${name} is ${expected}`, async () => {
        respond = script(scripted);

        assert.equal(await resultOf(() => run('chargePayment', CHARGE)), expected);
      });
    }

    it('a 400 for a charge with a description is a rejection, and no other body follows', async () => {
      respond = script(problem(400, 'validation-failed'));
      const charge = { ...CHARGE, description: 'Two books' };

      assert.equal(await resultOf(() => run('chargePayment', charge)), 'StepRejected');
      assert.deepEqual(
        requests.map(({ body }) => body),
        [
          '{"orderId":"ORD-1","amount":1000,"currency":"JPY","paymentMethod":"pm_ok","description":"Two books"}',
        ],
      );
    });

    it('a connection that is cut is StepUnknown', async () => {
      respond = (request) => request.socket.destroy();

      assert.equal(await resultOf(() => run('chargePayment', CHARGE)), 'StepUnknown');
    });

    it('a truncated response is StepUnknown', async () => {
      respond = (request, response) => {
        response.writeHead(201, { 'content-length': '1000' });
        response.write('{"chargeKey":', () => request.socket.destroy());
      };

      assert.equal(await resultOf(() => run('chargePayment', CHARGE)), 'StepUnknown');
    });

    it('an endless response is StepUnknown, and is not buffered', async () => {
      respond = (_request, response) => {
        response.writeHead(201);
        const more = (error?: Error | null): void => {
          if (!error) response.write('x'.repeat(65_536), more);
        };
        more();
      };

      assert.equal(await resultOf(() => run('chargePayment', CHARGE)), 'StepUnknown');
    });

    it('a service that is down is StepUnknown', async () => {
      const { port } = server.address() as AddressInfo;
      const stopped = createServer().listen(0, '127.0.0.1');
      await once(stopped, 'listening');
      const stoppedPort = (stopped.address() as AddressInfo).port;
      stopped.close();
      await once(stopped, 'close');
      assert.notEqual(stoppedPort, port);

      assert.equal(
        await resultOf(() => run('chargePayment', CHARGE, { port: stoppedPort })),
        'StepUnknown',
      );
    });
  });

  describe('classify the response to a compensation:', () => {
    const rows: readonly (readonly [string, Scripted, string])[] = [
      ['refunded', { status: 200, body: { outcome: 'refunded' } }, 'done'],
      ['already refunded', { status: 200, body: { outcome: 'already-refunded' } }, 'done'],
      ['voided', { status: 200, body: { outcome: 'voided' } }, 'done'],
      ['another outcome', { status: 200, body: { outcome: 'released' } }, 'StepUnknown'],
      ['no outcome', { status: 200, body: {} }, 'StepUnknown'],
      ['502 with an outcome', { status: 502, body: { outcome: 'refunded' } }, 'StepUnknown'],
      ...GATEWAY_ERRORS,
      ...[400, 402, 404, 409, 410, 422].map(
        (status) =>
          [`${status}`, problem(status, 'idempotency-key-reused'), 'UndoRefused'] as const,
      ),
      ...[302, 401, 403, 408, 425, 500, 503].map(
        (status) => [`${status}`, problem(status, 'whatever'), 'StepUnknown'] as const,
      ),
      ['429', problem(429, 'whatever'), 'StepLimited'],
    ];
    for (const [name, scripted, expected] of rows) {
      it(`${name} is ${expected}`, async () => {
        respond = script(scripted);
        // After a 429, a compensation waits for its turn for half of its timeout.
        const options = expected === 'StepLimited' ? { timeoutMs: 6_000 } : {};

        assert.equal(await resultOf(() => run('refundPayment', REFUND, options)), expected);
      });
    }
  });

  it('sends the key, the token, the tenant and equal bytes on every attempt', async () => {
    respond = script(DONE);

    await run('chargePayment', CHARGE, { token: 'secret', attempt: 1 });
    await run('chargePayment', CHARGE, { token: 'secret', attempt: 7 });

    const [first, second] = requests;
    assert.equal(first?.url, '/shop/charges');
    assert.equal(first.headers['idempotency-key'], CHARGE.key);
    assert.equal(first.headers.authorization, 'Bearer secret');
    assert.equal(first.headers['order-saga-tenant'], 'demo');
    assert.equal(
      first.body,
      '{"orderId":"ORD-1","amount":1000,"currency":"JPY","paymentMethod":"pm_ok"}',
    );
    assert.equal(second?.body, first.body);
  });

  it('accepts out-of-stock only from the inventory service', async () => {
    respond = script(problem(422, 'out-of-stock'));

    assert.equal(await resultOf(() => run('reserveInventory', RESERVATION)), 'OutOfStock');
    assert.equal(await resultOf(() => run('chargePayment', CHARGE)), 'StepRejected');
  });

  it('accepts a 201 for a reservation unless the response names another key', async () => {
    for (const [body, expected] of [
      [{ reservationKey: RESERVATION.key }, 'done'],
      [{}, 'done'],
      [{ reservationKey: 'x' }, 'StepUnknown'],
      [[], 'StepUnknown'],
      ['<html>', 'StepUnknown'],
    ] as const) {
      respond = script({ status: 201, body });

      assert.equal(await resultOf(() => run('reserveInventory', RESERVATION)), expected);
    }
  });

  for (const [fields, expected] of [
    [{ status: 'failed' }, 'StepUnknown'],
    [{ status: 'DECLINED' }, 'StepUnknown'],
    [{ state: 'pending' }, 'StepUnknown'],
    [{ success: false }, 'StepUnknown'],
    [{ error: 'card_expired' }, 'StepUnknown'],
    [{ error: { code: 7 } }, 'StepUnknown'],
    [{ errors: [{ message: 'declined' }] }, 'StepUnknown'],
    [{ declineCode: 'insufficient_funds' }, 'StepUnknown'],
    [{ outcome: 'declined' }, 'StepUnknown'],
    ...[
      'refused',
      'rejected',
      'canceled',
      'error',
      'requires_action',
      'out_of_stock',
      'voided',
      'nope',
      false,
      402,
    ].map((status) => [{ status }, 'StepUnknown'] as const),
    [{ status: 'succeeded', state: 'blocked' }, 'StepUnknown'],
    ...[
      'Captured',
      'submitted_for_settlement',
      'settling',
      'processed',
      'accepted',
      'active',
      'allocated',
      '',
      'already-paid',
      true,
      201,
      null,
    ].map((status) => [{ status }, 'done'] as const),
    [{ state: 'ok', success: true }, 'done'],
    [{ error: null }, 'done'],
    [{ error: [] }, 'done'],
    [{ errors: [], declineCode: null, outcome: 'ok' }, 'done'],
    [{ outcome: { type: 'authorized' } }, 'done'],
    [{ error: { code: 0, message: '' } }, 'done'],
  ] as const) {
    it(`takes a 201 of a bundled call with ${JSON.stringify(fields)} as ${expected}`, async () => {
      const body = { ...DONE.body, refundKey: REFUND.key, ...fields };
      respond = script({ status: 201, body });

      for (const call of [
        () => run('chargePayment', CHARGE),
        () => run('chargePayment', { ...CHARGE, capture: 'manual' }),
        () => run('capturePayment', REFUND),
        () => run('refundAmount', { ...REFUND, amountMinor: 1_000 }),
        () => run('reserveInventory', RESERVATION),
        () => run('releaseInventory', { ...RESERVATION, reservationKey: RESERVATION.key }),
      ]) {
        assert.equal(await resultOf(call), expected, call.toString());
      }
    });
  }

  it('takes "refunded" and "released" as a success only of a refund or a return', async () => {
    for (const status of ['refunded', 'partially_refunded', 'released', 'returned']) {
      respond = script({ status: 201, body: { ...DONE.body, refundKey: REFUND.key, status } });

      const results = [
        await resultOf(() => run('chargePayment', CHARGE)),
        await resultOf(() => run('reserveInventory', RESERVATION)),
        await resultOf(() => run('refundAmount', { ...REFUND, amountMinor: 1_000 })),
        await resultOf(() =>
          run('releaseInventory', { ...RESERVATION, reservationKey: RESERVATION.key }),
        ),
      ];

      assert.deepEqual(results, ['StepUnknown', 'StepUnknown', 'done', 'done']);
    }
  });

  it('takes a hold as a success of an authorization or a reservation, but not of a charge, a capture or a refund', async () => {
    for (const status of [200, 201]) {
      for (const state of ['authorized', 'Authorised', 'held', 'requires_capture']) {
        const keys = { orderId: CHARGE.orderId, refundKey: REFUND.key };
        respond = script({ status, body: { ...DONE.body, ...keys, state } });

        const results = [
          await resultOf(() => run('chargePayment', { ...CHARGE, capture: 'manual' })),
          await resultOf(() => run('chargePayment', CHARGE)),
          await resultOf(() => run('reserveInventory', RESERVATION)),
          await resultOf(() => run('capturePayment', REFUND)),
          await resultOf(() => run('refundAmount', { ...REFUND, amountMinor: 1_000 })),
        ];

        assert.deepEqual(results, ['done', 'StepUnknown', 'done', 'StepUnknown', 'StepUnknown']);
      }
    }
  });

  it('names an unknown state and the way out, but no free text', async () => {
    const messageFor = async (status: number, state: string) => {
      respond = script({ status, body: { ...DONE.body, state } });
      return (await failureOf(() => run('chargePayment', CHARGE))).message;
    };

    for (const status of [200, 201]) {
      assert.match(
        await messageFor(status, 'refused'),
        /its "state" is refused.*rejection needs its documented problem type.*success needs no "state"/,
      );
    }
    assert.doesNotMatch(await messageFor(201, 'The card of Ada has expired'), /ada/i);
  });

  it('accepts a 200 for a reservation only if it names the key or the order', async () => {
    for (const [scripted, expected] of [
      [{ status: 201 }, 'done'],
      [{ status: 200, body: { reservationKey: RESERVATION.key } }, 'done'],
      [{ status: 200, body: { orderId: RESERVATION.orderId } }, 'done'],
      [{ status: 200, body: { status: 'ok' } }, 'StepUnknown'],
      [{ status: 200 }, 'StepUnknown'],
    ] as const) {
      respond = script(scripted);

      assert.equal(await resultOf(() => run('reserveInventory', RESERVATION)), expected);
    }
  });

  it('keeps the Retry-After of a 202', async () => {
    respond = script({ status: 202, headers: { 'retry-after': '7' } });

    const failure = await failureOf(() => run('chargePayment', CHARGE));

    assert.equal(failure.nextRetryDelay, 7_000);
  });

  it('follows Retry-After, in seconds or as a date, within the deadline', async () => {
    const inHalfAMinute = new Date(Date.now() + 30_000).toUTCString();
    const cases = [
      ['7', { deadlineMs: 300_000 }, 7_000, 7_000],
      ['6.0', { deadlineMs: 300_000 }, 6_000, 6_000],
      ['1.5', { deadlineMs: 300_000 }, 1_500, 1_500],
      ['7', { deadlineMs: 20_000, spentMs: 10_000 }, 7_000, 7_000],
      ['7', { deadlineMs: 20_000, spentMs: 14_000 }, 2_000, 3_000],
      [inHalfAMinute, { deadlineMs: 900_000 }, 20_000, 30_000],
      ['3600', { deadlineMs: 300_000 }, 60_000, 60_000],
      ['3600', { deadlineMs: 0 }, 60_000, 60_000],
    ] as const;
    for (const [header, options, least, most] of cases) {
      respond = script({ status: 503, headers: { 'retry-after': header } });

      const failure = await failureOf(() => run('chargePayment', CHARGE, options));

      const delayMs = Number(failure.nextRetryDelay);
      assert.ok(delayMs >= least && delayMs <= most, `${header}: ${delayMs}`);
    }
  });

  it('lengthens Retry-After in a lasting fault, by at most half of what a slow call leaves', async () => {
    const down = script({ status: 503, headers: { 'retry-after': '1' } });
    respond = (request, response) => void setTimeout(down, 200, request, response);
    const options = { attempt: 25, spentMs: 280_000 };

    for (const failure of [
      await failureOf(() => run('chargePayment', CHARGE, options)),
      await failureOf(() => run('reserveInventory', RESERVATION, options)),
      await failureOf(() => run('refundPayment', REFUND, options)),
    ]) {
      const delayMs = Number(failure.nextRetryDelay);
      assert.ok(delayMs > 1_000 && delayMs < 9_950, String(delayMs));
    }
  });

  for (const [kind, isForwardOnly, after400] of [
    ['a step', false, 'StepUnknown'],
    ['a forward-only step', true, 'StepRejected'],
  ] as const) {
    it(`keeps Retry-After in the poll of ${kind}, and takes a 400 for ${after400}`, async () => {
      const options = { attempt: 20, spentMs: 40_000, context: { isPoll: true, isForwardOnly } };
      const poll = () => failureOf(() => run('chargePayment', CHARGE, options));

      respond = script({ status: 503, headers: { 'retry-after': '1' } });
      assert.equal((await poll()).nextRetryDelay, 1_000);
      respond = script(problem(400, 'validation-failed'));
      assert.equal((await poll()).type, after400);
    });
  }

  it('lengthens Retry-After for a forward-only call that is no poll, such as a requested refund', async () => {
    respond = script({ status: 503, headers: { 'retry-after': '1' } });
    const options = { attempt: 20, spentMs: 40_000, context: { isForwardOnly: true } };

    const failure = await failureOf(() => run('chargePayment', CHARGE, options));

    const delayMs = Number(failure.nextRetryDelay);
    assert.ok(delayMs >= 10_000, String(delayMs));
  });

  it('sets no retry delay for a zero or invalid Retry-After, because Temporal would treat 0 as the last attempt', async () => {
    for (const header of ['0', '-1', '1,5', '7, 7', 'soon', 'Thu, 01 Jan 1970 00:00:00 GMT']) {
      respond = script({ status: 503, headers: { 'retry-after': header } });

      const failure = await failureOf(() => run('chargePayment', CHARGE));

      assert.equal(failure.nextRetryDelay, undefined, header);
    }
  });

  it('ignores Retry-After for a stuck compensation once its own backoff is longer', async () => {
    respond = script({ status: 503, headers: { 'retry-after': '1' } });
    const isAskedAt = async (attempt: number) => {
      const failure = await failureOf(() =>
        run('refundPayment', REFUND, { attempt, deadlineMs: 0 }),
      );
      return failure.nextRetryDelay !== undefined;
    };

    assert.deepEqual([await isAskedAt(7), await isAskedAt(8)], [true, false]);
  });

  it('makes no forward call if the order’s row has the decision to compensate', async () => {
    row = { decision: 'undo', steps: null };

    assert.equal(await resultOf(() => run('chargePayment', CHARGE)), 'StepVoided');

    assert.deepEqual(requests, []);
  });

  it('needs Postgres only if another run may have decided', async () => {
    respond = script(DONE);
    row = 'down';
    const charge = (context: Partial<StepContext>) =>
      resultOf(() => run('chargePayment', CHARGE, { context }));

    assert.equal(await charge({}), 'done');
    assert.equal(await charge({ isFirstStart: false }), 'StepUnknown');
    assert.equal(await charge({ firstRunId: 'before the reset' }), 'StepUnknown');
  });

  it('makes no forward call if the order’s row is committed', async () => {
    row = { decision: 'keep', steps: null };

    assert.equal(await resultOf(() => run('chargePayment', CHARGE)), 'SagaCommitted');

    assert.deepEqual(requests, []);
  });

  it('reports with a rejection whether an earlier call may still arrive', async () => {
    respond = script(problem(402, 'payment-declined'));
    for (const [options, calledOnce] of [
      [{}, true],
      [{ attempt: 2 }, false],
      [{ context: { isFirstStart: false } }, false],
      [{ context: { firstRunId: 'before the reset' } }, false],
      [{ spentMs: 3_600_000 }, false],
    ] as const) {
      const { details } = await failureOf(() => run('chargePayment', CHARGE, options));

      assert.deepEqual(details, [{ calledOnce }, {}]);
    }
  });

  it('skips a compensation that an operator has resolved', async () => {
    const interventions = [
      { action: 'resolve', who: 'ada', why: 'paid back', at: 'then' },
    ] as const;
    const payment = { name: 'payment', compensationState: 'resolved', interventions } as const;
    row = { decision: 'undo', steps: [payment as unknown as StepRecord] };

    const result = await run('refundPayment', REFUND);

    assert.deepEqual(result, {
      attempts: 0,
      before: { compensationState: 'resolved', interventions },
    });
    assert.deepEqual(requests, []);
  });

  it('ends an attempt as StepUnknown at its timeout', async () => {
    respond = () => undefined;

    const failure = await failureOf(() => run('chargePayment', CHARGE, { timeoutMs: 50 }));

    assert.equal(failure.type, 'StepUnknown');
    assert.match(failure.message, /no response within 50 ms/);
  });

  for (const [reason, details, expected] of [
    ['CANCELLED', { cancelRequested: true }, CancelledFailure],
    // The order was not cancelled, so another worker must retry the call.
    ['WORKER_SHUTDOWN', { workerShutdown: true }, ApplicationFailure],
  ] as const) {
    it(`aborts the call at ${reason}, and ends with a ${expected.name}`, async () => {
      const environment = anEnvironment({});
      let hungUp: Promise<unknown> | undefined;
      respond = (request) => {
        hungUp = once(request.socket, 'close');
        environment.cancel(reason, new ActivityCancellationDetails(details));
      };

      await assert.rejects(() => run('chargePayment', CHARGE, { environment }), expected);
      await hungUp;
    });
  }

  for (const [details, message] of [
    [{ workerShutdown: true }, /worker is shutting down/],
    [{ paused: true }, /activity is paused/],
    [{ reset: true }, /activity was reset/],
    [{ timedOut: true }, /activity timed out/],
  ] as const) {
    it(`says why an attempt was ended: ${Object.keys(details).join()}`, async () => {
      const environment = anEnvironment({});
      respond = () => environment.cancel('CANCELLED', new ActivityCancellationDetails(details));

      await assert.rejects(() => run('refundPayment', REFUND, { environment }), message);
    });
  }

  it('sends no refund if the activity was cancelled before the call', async () => {
    const environment = anEnvironment({});
    onRead = () =>
      environment.cancel('CANCELLED', new ActivityCancellationDetails({ cancelRequested: true }));

    await assert.rejects(() => run('refundPayment', REFUND, { environment }), CancelledFailure);

    assert.deepEqual(requests, []);
  });

  it('finishes an in-flight refund after a cancel, so that an operator does not refund it again', async () => {
    const environment = anEnvironment({});
    respond = (request, response) => {
      environment.cancel('CANCELLED', new ActivityCancellationDetails({ cancelRequested: true }));
      script({ status: 201, body: { outcome: 'refunded' } })(request, response);
    };

    const result = await run('refundPayment', REFUND, { environment });

    assert.deepEqual(result, { attempts: 1, result: { outcome: 'refunded' } });
  });

  interface RunOptions {
    readonly port?: number;
    readonly token?: string;
    readonly attempt?: number;
    readonly timeoutMs?: number;
    /** The deadline for all attempts together. 0 means none. */
    readonly deadlineMs?: number;
    /** The time spent before this attempt. */
    readonly spentMs?: number;
    readonly context?: Partial<StepContext>;
    readonly environment?: MockActivityEnvironment;
  }

  function activities({ port, token }: RunOptions = {}) {
    const actualPort = port ?? (server.address() as AddressInfo).port;
    const service = { url: `http://127.0.0.1:${actualPort}/shop/`, token };
    const queues = createOverflowQueues('orders');
    return createActivities((name, pacing) => queues.add(name, service, pacing));
  }

  function anEnvironment(info: ConstructorParameters<typeof MockActivityEnvironment>[0]) {
    const read = () => {
      onRead();
      return row === 'down' ? Promise.reject(new Error('Postgres is down')) : Promise.resolve(row);
    };
    const saga = { definition: orderSaga, options: { store: { read } }, readAfterReset: read };
    return new MockActivityEnvironment(
      {
        activityType: 'chargePayment',
        scheduledTimestampMs: Date.now(),
        startToCloseTimeoutMs: 60_000,
        ...info,
      },
      {
        logger: new DefaultLogger('ERROR', () => undefined),
        interceptors: [stepInterceptor(() => saga)],
      },
    );
  }

  function run(
    name:
      | 'chargePayment'
      | 'capturePayment'
      | 'refundPayment'
      | 'refundAmount'
      | 'reserveInventory'
      | 'releaseInventory',
    input: object,
    options: RunOptions = {},
  ): Promise<unknown> {
    const now = Date.now();
    const environment =
      options.environment ??
      anEnvironment({
        attempt: options.attempt ?? 1,
        scheduleToCloseTimeoutMs: options.deadlineMs ?? 300_000,
        scheduledTimestampMs: now - (options.spentMs ?? 0),
        currentAttemptScheduledTimestampMs: now,
      });
    const sagaStep: StepContext = {
      saga: 'placeOrder',
      tenant: 'demo',
      id: 'ORD-1',
      workflowId: WORKFLOW_ID,
      step: name === 'reserveInventory' ? 'inventory' : 'payment',
      direction: name === 'refundPayment' ? 'compensation' : 'forward',
      timeoutMs: options.timeoutMs ?? 50_000,
      firstRunId: RUN_ID,
      isFirstStart: true,
      ...options.context,
    };
    const activity = activities(options)[name] as (input: unknown) => Promise<unknown>;
    return environment.run(activity, { ...input, sagaStep });
  }
});

function script({ status, body, headers }: Scripted) {
  return (_request: IncomingMessage, response: ServerResponse): void => {
    const isText = typeof body === 'string';
    response.writeHead(status, {
      'content-type': isText ? 'text/html' : 'application/problem+json',
      ...(status >= 300 && status < 400 ? { location: '/elsewhere' } : {}),
      ...headers,
    });
    response.end(body === undefined ? undefined : isText ? body : JSON.stringify(body));
  };
}

/** `done`, or the type of the failure. */
async function resultOf(call: () => Promise<unknown>): Promise<string> {
  try {
    await call();
    return 'done';
  } catch (error) {
    assert.ok(error instanceof ApplicationFailure, String(error));
    return error.type ?? 'none';
  }
}

async function failureOf(call: () => Promise<unknown>): Promise<ApplicationFailure> {
  try {
    await call();
  } catch (error) {
    assert.ok(error instanceof ApplicationFailure, String(error));
    return error;
  }
  throw new Error('the call must fail');
}
