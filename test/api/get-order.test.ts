import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import { NativeConnection, Worker } from '@temporalio/worker';
import { builtInSteps } from '../support/added-steps.ts';
import { loseWorkflow, untilClosed } from '../support/background.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { until } from '../support/until.ts';
import { workflowBundle } from '../support/workflow-bundle.ts';
import { A_BODY, startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

describe('GET /orders/{orderId}', () => {
  let api: ApiStack;
  let idle: ApiStack;

  before(async () => {
    [api, idle] = await Promise.all([
      startApi(),
      // A long timeout keeps a step in flight while a test inspects it.
      startApi({ config: { waitSeconds: 0, temporalUiUrl: undefined, stepDeadlineMs: 60_000 } }),
    ]);
    await api.startWorker();
  });
  after(() => Promise.all([api.stop(), idle.stop()]));

  it('shows a confirmed order', async () => {
    const items = [{ sku: 'a', quantity: 2 }];
    const placed = await api.post({ body: { ...A_BODY, currency: 'EUR', items } });
    const { orderId, sagaId } = placed.json;

    const { status, json, headers } = await api.get(placed.headers['location']!);

    assert.equal(status, 200);
    assert.equal(headers['cache-control'], 'no-store');
    const { createdAt, updatedAt, ...fields } = json;
    const steps = builtInSteps(json['steps']);
    const rest = { ...fields, steps };
    assert.deepEqual(rest, {
      orderId,
      sagaId,
      status: 'confirmed',
      tenant: 'tenant-a',
      userId: 'u1',
      reference: null,
      description: null,
      metadata: {},
      amountRefunded: 0,
      refundable: 1000,
      paymentId: null,
      attention: [],
      nextAction: null,
      failure: null,
      cancelRequest: null,
      dispute: null,
      returnable: items,
      amount: 1000,
      currency: 'EUR',
      items,
      steps: ['payment', 'inventory'].map((name, index) => ({
        name,
        startedAt: steps[index]?.startedAt,
        endedAt: steps[index]?.endedAt,
        key: `${String(orderId)}:${name === 'payment' ? 'pay' : 'inv'}`,
        compensationKey: `${String(orderId)}:comp:${name === 'payment' ? 'pay' : 'inv'}`,
        state: 'done',
        compensationState: 'none',
        attempts: 1,
      })),
      reason: null,
      temporalUi: `http://ui.example/namespaces/default/workflows/${String(sagaId)}`,
    });
    assert.match(String(createdAt), /^\d{4}-\d\d-\d\dT[\d:.]+Z$/);
    assert.ok(String(updatedAt) >= String(createdAt));
  });

  it('shows why an order was cancelled, and its refund', async () => {
    const placed = await api.post({
      body: { ...A_BODY, items: [{ sku: 'SOLD-OUT', quantity: 1 }] },
    });

    const { json } = await api.get(placed.headers['location']!);

    assert.equal(json['status'], 'cancelled');
    assert.equal(json['reason'], 'out-of-stock');
    const steps = builtInSteps(json['steps']);
    assert.deepEqual(
      steps.map(({ state, compensationState }) => [state, compensationState]),
      [
        ['done', 'done'],
        ['refused', 'none'],
      ],
    );
  });

  it('works after Temporal has deleted the run', async () => {
    const placed = await api.post();
    const workflowId = String(placed.json['sagaId']);
    await untilClosed(api.client, workflowId);
    await loseWorkflow(api.client, workflowId);

    assert.equal((await api.get(placed.headers['location']!)).json['status'], 'confirmed');
  });

  it('responds from the row without waiting for a worker', async () => {
    const placed = await idle.post({ body: A_BODY });

    const { json } = await idle.get(placed.headers['location']!);

    assert.equal(json['status'], 'processing');
    assert.equal(json['temporalUi'], null);
    assert.equal(json['reason'], null);
    const steps = builtInSteps(json['steps']);
    assert.deepEqual(
      steps.map(({ name, state, compensationState }) => [name, state, compensationState]),
      [
        ['payment', 'pending', 'none'],
        ['inventory', 'pending', 'none'],
      ],
    );
  });

  it('shows the steps of an open order without a query to its workflow', async () => {
    const placed = await idle.post({ body: { ...A_BODY, paymentMethod: 'pm_hold' } });
    await idle.startWorker();
    const query = mock.method(idle.client.workflowService, 'queryWorkflow');

    await until(async () => {
      const { json } = await idle.get(placed.headers['location']!);
      const [payment] = builtInSteps(json['steps']);
      return json['status'] === 'processing' && payment?.state === 'running';
    });

    assert.equal(query.mock.callCount(), 0);
    query.mock.restore();
    await idle.client.workflow.getHandle(String(placed.json['sagaId'])).terminate();
  });

  it('returns the same 404 for another tenant’s order as for an unknown one', async () => {
    const placed = await api.post();
    const responses = [
      await api.get(placed.headers['location']!, 'token-b'),
      await api.get('/orders/ORD-0123456789abcdef0123456789abcdef'),
      await api.get('/orders/ORD-1'),
      await api.get('/orders/%00'),
      await api.get(`/orders/${'x'.repeat(300)}`),
    ];

    const bodies = responses.map(({ body, json }) => body.replace(String(json['requestId']), ''));
    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([404]));
    assert.equal(new Set(bodies).size, 1, bodies.join('\n'));
    const headers = responses.map(({ headers }) => Object.keys(headers).join());
    assert.equal(new Set(headers).size, 1);
  });

  it('needs a token, takes no parameters and no other method', async () => {
    const { headers } = await api.post();
    const location = headers['location']!;

    assert.equal((await api.get(location, 'no-token')).status, 401);
    // Operators see the orders of all tenants, because they handle stuck compensations.
    assert.equal((await api.get(location, 'token-ops')).status, 200);
    assert.equal((await api.get(`${location}?x=1`)).json['type'], '/problems/validation-failed');
    const deletion = await api.app.inject({ method: 'DELETE', url: location });
    assert.equal(deletion.statusCode, 405);
    assert.match(String(deletion.headers['allow']), /GET/);
  });
});

describe('health and problems', () => {
  let api: ApiStack;

  before(async () => {
    api = await startApi();
  });
  after(() => api.stop());

  it('is ready once a worker polls, with no token', async () => {
    const before = await api.app.inject('/readyz');
    await api.startWorker();
    await until(async () => (await api.app.inject('/readyz')).statusCode === 200);

    assert.equal(before.statusCode, 503);
    const { checks } = before.json<{ checks: { name: string; ok: boolean; detail: string }[] }>();
    assert.deepEqual(
      checks.filter(({ ok }) => !ok).map(({ name }) => name),
      ['worker'],
    );
    assert.equal((await api.app.inject('/healthz')).statusCode, 200);
  });

  it('is not ready while no worker is of the current build', async () => {
    const taskQueue = randomUUID();
    const build = { deploymentName: taskQueue, buildId: 'one' };
    const stack = await startApi({ config: { taskQueue } });
    const connection = await NativeConnection.connect(await sharedTemporal());
    const worker = await Worker.create({
      connection,
      taskQueue,
      workflowBundle: await workflowBundle(),
      workerDeploymentOptions: {
        version: build,
        useWorkerVersioning: true,
        defaultVersioningBehavior: 'AUTO_UPGRADE',
      },
    });
    const detail = async () => {
      const { json } = await stack.get('/readyz');
      const checks = json['checks'] as { name: string; detail: string }[];
      return checks.find(({ name }) => name === 'worker')?.detail ?? '';
    };

    await worker.runUntil(async () => {
      await until(async () => (await detail()).includes('is of the current build'));
      assert.equal((await stack.get('/readyz')).status, 503);
      await stack.client.workflowService.setWorkerDeploymentCurrentVersion({
        namespace: 'default',
        identity: 'test',
        ...build,
      });
      await until(async () => (await stack.get('/readyz')).status === 200);
    });
    await connection.close();
    await stack.stop();
  });

  it('is not ready long after the last worker stopped, although Temporal still lists it', async () => {
    const [now, date] = [performance.now.bind(performance), Date.now];
    mock.method(performance, 'now', () => now() + 100_000);
    mock.method(Date, 'now', () => date() + 100_000);
    try {
      const ready = await api.app.inject('/readyz');

      const { checks } = ready.json<{ checks: { name: string; ok: boolean }[] }>();
      assert.equal(ready.statusCode, 503);
      assert.deepEqual(
        checks.filter(({ ok }) => !ok).map(({ name }) => name),
        ['worker'],
      );
    } finally {
      mock.restoreAll();
    }
  });

  it('explains each problem, and returns 404 for an unknown one', async () => {
    for (const slug of ['idempotency-key-reused', 'engine-unavailable', 'out-of-stock']) {
      const response = await api.app.inject(`/problems/${slug}`);
      const { type, title, detail, status } = response.json<Record<string, unknown>>();

      assert.equal(response.statusCode, 200);
      assert.equal(type, `/problems/${slug}`);
      assert.ok(title !== '' && detail !== '' && typeof status === 'number');
    }
    for (const slug of ['no-such-problem', 'constructor', '']) {
      assert.equal((await api.app.inject(`/problems/${slug}`)).statusCode, 404, slug);
    }
  });
});
