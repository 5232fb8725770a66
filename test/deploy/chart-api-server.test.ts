import assert from 'node:assert/strict';
import { until } from '../support/until.ts';
import { collectionOf, startApiServer } from './chart/api-server.ts';
import type { ApiServer, Reply } from './chart/api-server.ts';
import { CHART, helm, render } from './chart/helm.ts';
import type { Values } from './chart/helm.ts';
import { containerOf, ofKind, podOf, podsOf } from './chart/objects.ts';
import type { KubeObject } from './chart/objects.ts';
import { PROMETHEUS_KINDS } from './chart/prometheus-kinds.ts';
import { DEMO, EVERYTHING, EXAMPLE, OWN_SERVICES } from './chart/values.ts';

const JOB = '/apis/batch/v1/namespaces/shop/jobs/shop-migrate';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/shop/deployments';

describe('the Helm chart on a real Kubernetes API server:', () => {
  let server: ApiServer;
  let stop: ApiServer['stop'] | undefined;

  before(async () => {
    server = await startApiServer();
    ({ stop } = server);
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await create('/api/v1/namespaces', { metadata: { name: 'shop', labels } });
    await create('/api/v1/namespaces/shop/serviceaccounts', { metadata: { name: 'default' } });
    for (const kind of PROMETHEUS_KINDS) {
      await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', kind);
      await until(() => exists(`/apis/${kind.spec.group}/v1/${kind.spec.names.plural}`));
    }
  });

  after(() => stop?.());

  const CASES: Readonly<Record<string, readonly [Values, number]>> = {
    'the example': [EXAMPLE, 12],
    "the user's own services": [OWN_SERVICES, 6],
    'every option': [EVERYTHING, 17],
  };
  for (const [name, [values, count]] of Object.entries(CASES)) {
    it(`accepts every object, and every pod as restricted, with ${name}`, async () => {
      const objects = await render(values);

      assert.equal(objects.length, count);
      // Pod Security rejects only pods, so a Deployment alone would prove nothing.
      for (const object of [...objects, ...podsOf(objects).map(({ spec }) => asPod(spec))]) {
        const { status, text } = await dryRun(object);
        assert.equal(status, 201, text);
      }
    });
  }

  it('rejects an unknown field, an invalid value and a pod that is not restricted', async () => {
    const objects = await render(EVERYTHING);
    const changed = (kind: string, fields: object): KubeObject<object> => {
      const [object] = ofKind(objects, kind);
      assert.ok(object);
      return { ...object, spec: { ...object.spec, ...fields } };
    };
    const pod = podOf(objects, 'api');
    const containers = [{ ...containerOf(pod), securityContext: {} }];

    for (const [object, status, message] of [
      [changed('Deployment', { replica: 2 }), 400, /unknown field.*spec\.replica/],
      [changed('PodMonitor', { endpoints: [] }), 400, /unknown field.*spec\.endpoints/],
      [changed('Deployment', { replicas: -1 }), 422, /spec\.replicas: Invalid value/],
      [asPod({ ...pod.spec, containers }), 403, /violates PodSecurity.*restricted/],
    ] as const) {
      const reply = await dryRun(object);
      assert.equal(reply.status, status, reply.text);
      assert.match(reply.text, message);
    }
  });

  it('migrates before an install or an upgrade changes any Deployment', async () => {
    const deploy = async (tag: string, tagsDuringJob: readonly string[]): Promise<string> => {
      const args = ['upgrade', '--install', 'shop', CHART, '--namespace=shop', '--timeout=90s'];
      const [notes] = await Promise.all([
        helm([...args, `--kubeconfig=${server.kubeconfig}`], DEMO, { image: { tag } }),
        until(() => exists(JOB)).then(async () => {
          assert.deepEqual(await deployedTags(), tagsDuringJob);
          await completeJob();
        }),
      ]);
      return notes;
    };

    const notes = await deploy('a', []);
    await deploy('b', ['a', 'a', 'a', 'a']);

    assert.deepEqual(await deployedTags(), ['b', 'b', 'b', 'b']);
    assert.match(notes, /no money moves/);
  });

  async function create(path: string, object: object): Promise<void> {
    const { status, text } = await server.send('POST', path, object);
    assert.equal(status, 201, text);
  }

  async function exists(path: string): Promise<boolean> {
    return (await server.send('GET', path)).status === 200;
  }

  function dryRun(object: KubeObject<object>): Promise<Reply> {
    return server.send('POST', `${collectionOf(object, 'shop')}?dryRun=All`, object);
  }

  async function deployedTags(): Promise<unknown[]> {
    const { text } = await server.send('GET', DEPLOYMENTS);
    const { items } = JSON.parse(text) as { items: KubeObject[] };
    return podsOf(items).map((pod) => containerOf(pod).image.split(':').at(-1));
  }

  /** Reports what a cluster's job controller would. chart-processes.test.ts runs the job's command. */
  async function completeJob(): Promise<void> {
    const now = new Date().toISOString();
    const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' }));
    const status = { startTime: now, completionTime: now, succeeded: 1, conditions };
    const reply = await server.send('PATCH', `${JOB}/status`, { status });
    assert.equal(reply.status, 200, reply.text);
  }
});

function asPod(spec: object): KubeObject<object> {
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'pod' }, spec };
}
