import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ALL_SERVERS } from '../../src/platform/settings/setting.ts';
import { built, ROOT } from '../support/build.ts';
import { startServer } from '../support/local-server.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { render } from './chart/helm.ts';
import { createNode } from './chart/node.ts';
import type { Node, RunningPod } from './chart/node.ts';
import type { KubeObject } from './chart/objects.ts';
import { DEMO, secretsFor } from './chart/values.ts';

/** Each test continues the deployment of the one before it. */
describe("the Helm chart's commands, environment and secret files:", () => {
  const databases: TestDatabase[] = [];
  const nodes: Node[] = [];
  const pods = new Map<string, RunningPod>();
  let objects: KubeObject[];
  let secret: Record<string, string>;
  let node: Node;

  before(async function () {
    this.timeout(600_000);
    await built();
    secret = {
      DATABASE_URL: await emptyDatabase(),
      PAYMENT_DATABASE_URL: await emptyDatabase(),
      INVENTORY_DATABASE_URL: await emptyDatabase(),
      // `echo` and most editors end a file with a newline.
      API_KEYS: 'shop:tenant-secret\n',
      OPERATOR_KEYS: 'ada:operator-secret',
      PAYMENT_TOKEN: 'payment-secret\n',
      INVENTORY_TOKEN: 'inventory-secret',
      METRICS_TOKEN: 'metrics-secret',
      PAYLOAD_ENCRYPTION_KEYS: `a:${randomBytes(32).toString('base64')}`,
    };
    objects = await render(DEMO, {
      temporal: { address: (await sharedTemporal()).address },
      secrets: secretsFor(Object.keys(secret)),
      env: { TASK_QUEUE: `chart-${randomUUID()}` },
    });
    node = await nodeWith({});
  });

  after(async () => {
    await Promise.all(nodes.map((one) => one.stop()));
    await Promise.all(databases.map((one) => one.drop()));
  });

  it('no process passes its startup probe before the migration', async () => {
    for (const name of ALL_SERVERS) pods.set(name, await node.run(name));

    for (const [name, pod] of pods) {
      await pod.waitUntil(async () => (await pod.probe('livenessProbe')) === 200);
      assert.equal(await pod.probe('startupProbe'), 503, name);
    }
  });

  it('the job fails with wrong database credentials', async () => {
    const url = new URL(secret['DATABASE_URL'] ?? '');
    url.username = 'nobody';
    url.password = 'wrong';

    const job = await (await nodeWith({ DATABASE_URL: url.href })).run('migrate');

    assert.notEqual(await job.exitCode, 0);
    assert.match(job.output(), /orders: .*"nobody"/);
  });

  it('the job migrates the three databases, and reaches Temporal', async () => {
    const job = await node.run('migrate');

    assert.equal(await job.exitCode, 0, job.output());
    assert.match(job.output(), /orders: applied.*payment: applied.*inventory: applied.*temporal:/s);
  });

  it('every process then passes its three probes', async () => {
    for (const name of ALL_SERVERS) {
      const pod = podOf(name);
      await pod.waitUntil(async () => (await pod.probe('startupProbe')) === 200);
      await pod.waitUntil(async () => (await pod.probe('readinessProbe')) === 200);
      assert.equal(await pod.probe('livenessProbe'), 200, name);
    }
  });

  it('every process requires the token of its file for /metrics', async () => {
    const headers = { authorization: 'Bearer metrics-secret' };

    for (const name of ALL_SERVERS) {
      assert.equal((await fetch(`${podOf(name).url}/metrics`)).status, 401, name);
      assert.equal((await fetch(`${podOf(name).url}/metrics`, { headers })).status, 200, name);
    }
  });

  it("the README's first order is confirmed after the guide's command in a worker's pod", async () => {
    const guide = await readFile(join(ROOT, 'docs/kubernetes.md'), 'utf8');
    await cli(.../stock set .*/.exec(guide)![0].split(' '));

    const response = await fetch(`${podOf('api').url}/orders`, {
      method: 'POST',
      headers: {
        authorization: 'Bearer tenant-secret',
        'content-type': 'application/json',
        'idempotency-key': randomUUID(),
        prefer: 'wait=60',
      },
      body: JSON.stringify({ userId: 'ada', amount: 4500, currency: 'USD' }),
    });

    assert.match(await response.text(), /"status":"confirmed"/);
    assert.match(await cli('stock', 'get', 'DEFAULT'), /\b24\b/);
  });

  it("doctor passes in a worker's pod", async () => {
    assert.match(await cli('doctor'), /no money moves/);
  });

  it('every process stops cleanly on SIGTERM', async () => {
    for (const name of ALL_SERVERS) {
      const pod = podOf(name);
      await pod.stop('SIGTERM');
      assert.equal(await pod.exitCode, 0, pod.output());
    }
  });

  it('with Stripe, the payment service calls it with the key of its file', async () => {
    const keys = new Set<string | undefined>();
    const stripe = await startServer(({ headers }, response) => {
      keys.add(headers.authorization);
      response.writeHead(401).end('{"error":{}}');
    });
    try {
      const withStripe = await render(DEMO, {
        payment: { provider: 'stripe', env: { STRIPE_API_URL: stripe.url } },
        secrets: secretsFor(['STRIPE_SECRET_KEY']),
      });
      const own = await nodeWith({ STRIPE_SECRET_KEY: 'sk_test_chart\n' }, withStripe);
      const pod = await own.run('payment');
      await pod.waitUntil(async () => (await pod.probe('startupProbe')) === 200);

      await fetch(`${pod.url}/provider`, { headers: { authorization: 'Bearer payment-secret' } });

      assert.deepEqual([...keys], ['Bearer sk_test_chart']);
    } finally {
      stripe.close();
    }
  });

  async function emptyDatabase(): Promise<string> {
    const database = await createDatabase('inventory');
    databases.push(database);
    await database.pool.query('drop schema public cascade; create schema public');
    return database.url;
  }

  async function nodeWith(changes: Record<string, string>, chart = objects): Promise<Node> {
    const created = await createNode(chart, { shop: { ...secret, ...changes } });
    nodes.push(created);
    return created;
  }

  function podOf(name: string): RunningPod {
    const pod = pods.get(name);
    assert.ok(pod, `${name} was not started.`);
    return pod;
  }

  async function cli(...args: readonly string[]): Promise<string> {
    const command = await node.run('worker', ['node', 'dist/cli/main.js', ...args]);
    assert.equal(await command.exitCode, 0, command.output());
    return command.output();
  }
});
