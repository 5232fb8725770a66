import assert from 'node:assert/strict';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import packageJson from '../../package.json' with { type: 'json' };
import { temporaryFolder } from '../support/cleanup.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { SHUTDOWN_DELAY_MS } from '../../src/platform/http/serve.ts';
import { isSecret } from '../../src/platform/config/secret-files.ts';
import { SETTINGS } from '../../src/platform/settings/index.ts';
import { PAYMENT_CAPABILITIES } from '../../src/platform/settings/services.ts';
import { ALL_SERVERS } from '../../src/platform/settings/setting.ts';
import { ATTEMPT_OVERHEAD_MS } from '../../src/saga/model/index.ts';
import { RULES_FILE } from '../support/alerts.ts';
import { ROOT } from '../support/build.ts';
import { CHART, helm, objectsIn, render } from './chart/helm.ts';
import {
  containerOf,
  envOf,
  ofKind,
  podOf,
  podsOf,
  secretFilesOf,
  selects,
} from './chart/objects.ts';
import type { KubeObject, Labels, PodTemplate } from './chart/objects.ts';
import {
  DEMO,
  EVERYTHING,
  EXAMPLE,
  OWN_SERVICES,
  SERVICE_URLS,
  secretsFor,
} from './chart/values.ts';

const nameOf = (pod: PodTemplate): string => containerOf(pod).name;

/** The configuration that the process reads, without its secrets. */
const configOf = (pod: PodTemplate): ReturnType<typeof parseConfig> =>
  parseConfig(
    Object.fromEntries(Object.entries(envOf(pod)).filter(([name]) => !name.endsWith('_FILE'))),
  );

describe('the Helm chart:', () => {
  let example: KubeObject[];
  let everything: KubeObject[];

  before(async () => {
    example = await render(EXAMPLE);
    everything = await render(EVERYTHING);
  });

  it('passes a strict lint', async () => {
    for (const values of [EXAMPLE, EVERYTHING]) {
      assert.match(await helm(['lint', '--strict', CHART], values), /0 chart\(s\) failed/);
    }
  });

  it("has the package's version, which is also the default image tag", async () => {
    const chart = parse(await helm(['show', 'chart', CHART])) as Labels;

    assert.equal(chart['version'], packageJson.version);
    assert.deepEqual(
      new Set(podsOf(example).map((pod) => containerOf(pod).image)),
      new Set([`registry.example.com/order-saga:${packageJson.version}`]),
    );
  });

  it('gives every container a read-only file system', () => {
    assert.deepEqual(
      podsOf(everything).map((pod) => containerOf(pod).securityContext.readOnlyRootFilesystem),
      [true, true, true, true, true],
    );
  });

  it('mounts each secret in the processes that use it, and in no other', () => {
    const mountedIn = (name: string): string[] =>
      podsOf(everything)
        .filter((pod) => secretFilesOf(pod).some(({ key }) => key === name))
        .map(nameOf);
    const secrets = SETTINGS.filter(({ name }) => isSecret(name) && !SERVICE_URLS.includes(name));
    // files/secrets.yaml says why.
    const notForApi = ['INVENTORY_TOKEN', 'STRIPE_SECRET_KEY'];

    assert.ok(secrets.length > 10);
    for (const { name, usedBy } of secrets) {
      const expected = [
        ...usedBy.filter((user) => user !== 'cli' && (user !== 'api' || !notForApi.includes(name))),
        ...(/DATABASE_URL|TEMPORAL/.test(name) ? ['migrate'] : []),
      ];
      assert.deepEqual(mountedIn(name).sort(), expected.sort(), name);
    }
  });

  it('points a variable at each mounted file, and creates no Secret', () => {
    for (const pod of podsOf(everything)) {
      const env = envOf(pod);
      for (const { key, path } of secretFilesOf(pod)) {
        assert.equal(env[/_(?:PATH|CERTS)$/.test(key) ? key : `${key}_FILE`], path);
      }
    }
    assert.deepEqual(ofKind(everything, 'Secret'), []);
  });

  it('gives the API, the workers and the payment service the same provider', () => {
    for (const name of ['api', 'worker', 'payment']) {
      assert.equal(configOf(podOf(example, name)).payments.provider, 'stripe');
    }
  });

  it('names the demo to a payment service that has a Stripe key', async () => {
    const objects = await render(DEMO, { secrets: secretsFor(['STRIPE_SECRET_KEY']) });

    assert.equal(envOf(podOf(objects, 'payment'))['PAYMENT_PROVIDER'], 'demo');
  });

  it('turns on all capabilities of the bundled services, unless env limits them', async () => {
    const all = configOf(podOf(await render(DEMO), 'api'));
    const limited = await render(DEMO, { env: { PAYMENT_CAPABILITIES: 'refunds' } });

    assert.deepEqual(all.payments.capabilities, PAYMENT_CAPABILITIES);
    assert.deepEqual(all.inventoryCapabilities, ['returns']);
    assert.deepEqual(configOf(podOf(limited, 'worker')).payments.capabilities, ['refunds']);
  });

  it("calls the user's own services, and neither runs nor migrates the bundled ones", async () => {
    const objects = await render({ secrets: DEMO.secrets }, OWN_SERVICES);
    const config = configOf(podOf(objects, 'worker'));

    assert.deepEqual(podsOf(objects).map(nameOf), ['api', 'worker', 'migrate']);
    assert.equal(config.paymentUrl, OWN_SERVICES.payment.url);
    assert.equal(config.inventoryUrl, OWN_SERVICES.inventory.url);
    assert.deepEqual(config.payments.capabilities, []);
    assert.deepEqual(
      secretFilesOf(podOf(objects, 'migrate')).map(({ key }) => key),
      ['DATABASE_URL'],
    );
  });

  it("takes the URLs of the user's own services from secrets", async () => {
    const objects = await render(OWN_SERVICES, {
      payment: { url: '' },
      inventory: { url: '' },
      secrets: secretsFor(SERVICE_URLS),
    });

    for (const name of ['api', 'worker']) {
      assert.deepEqual(
        Object.keys(envOf(podOf(objects, name))).filter((one) =>
          /^(?:PAYMENT|INVENTORY)_/.test(one),
        ),
        ['INVENTORY_URL_FILE', 'PAYMENT_URL_FILE'],
      );
    }
  });

  it("gives each process more time to stop than the process's own timeout", async () => {
    const slow = await render(DEMO, { worker: { env: { STEP_TIMEOUT_MS: '090500' } } });

    for (const pod of [example, slow].flatMap((all) => ALL_SERVERS.map((one) => podOf(all, one)))) {
      const sleepSeconds = containerOf(pod).lifecycle?.preStop.sleep.seconds ?? 0;
      const leftMs = ((pod.spec.terminationGracePeriodSeconds ?? 0) - sleepSeconds) * 1_000;
      const attemptMs = configOf(pod).stepTimeoutMs + ATTEMPT_OVERHEAD_MS + 1_000;
      assert.ok(leftMs > SHUTDOWN_DELAY_MS + (nameOf(pod) === 'worker' ? attemptMs : 0));
    }
    assert.equal(podOf(slow, 'worker').spec.terminationGracePeriodSeconds, 111);
  });

  it("derives the heap limit from the memory limit, and keeps the user's Node options", async () => {
    const objects = await render(DEMO, {
      api: { resources: { limits: { memory: '2Gi' } }, heapPercent: 50 },
      env: { NODE_OPTIONS: '--enable-source-maps' },
    });

    assert.equal(
      envOf(podOf(objects, 'api'))['NODE_OPTIONS'],
      '--max-old-space-size=1024 --enable-source-maps',
    );
  });

  it("passes variables unchanged, and lets a process's own win", async () => {
    const env = { A: '1000000', B: 'on', C: '010', D: 'a: "b" # {{ c }}\n$(A) $$', E: 'all' };

    const objects = await render(DEMO, { env, worker: { env: { E: '' } } });

    const seenBy = (name: string): unknown[] =>
      Object.keys(env).map((variable) => envOf(podOf(objects, name))[variable]);
    assert.deepEqual(seenBy('api'), Object.values(env));
    assert.deepEqual(seenBy('worker'), Object.values({ ...env, E: '' }));
  });

  it('does not call its own Services through an outbound proxy', async () => {
    const objects = await render(DEMO, { env: { OUTBOUND_PROXY: 'on', NO_PROXY: '.internal' } });

    assert.equal(
      envOf(podOf(objects, 'worker'))['NO_PROXY'],
      'shop-api,shop-payment,shop-inventory,.internal',
    );
  });

  it('gives each process its own disruption budget', () => {
    type Spec = { selector: { matchLabels: Labels } };
    const covered = ofKind<Spec>(everything, 'PodDisruptionBudget').map(({ spec }) =>
      podsOf(everything)
        .filter((pod) => selects(spec?.selector.matchLabels ?? {}, pod))
        .map(nameOf),
    );

    assert.deepEqual(covered, [['api'], ['worker'], ['payment'], ['inventory']]);
  });

  it('leaves the number of replicas to an autoscaler, so that an upgrade does not reset it', () => {
    assert.deepEqual(
      ofKind(everything, 'Deployment').map(({ spec }) => spec?.['replicas']),
      [undefined, undefined, 2, 2],
    );
  });

  it("annotates only the API's Service", () => {
    assert.deepEqual(
      ofKind(everything, 'Service').map(({ metadata }) => metadata.annotations),
      [EVERYTHING.service.annotations, undefined, undefined],
    );
  });

  it('renders as a copied dependency that `enabled` switches', async () => {
    const parent = temporaryFolder('parent');
    try {
      const dependencies = [{ name: 'order-saga', version: '*', condition: 'order-saga.enabled' }];
      await writeFile(
        join(parent, 'Chart.yaml'),
        stringify({ apiVersion: 'v2', name: 'parent', version: '1.0.0', dependencies }),
      );
      await cp(CHART, join(parent, 'charts/order-saga'), {
        recursive: true,
        verbatimSymlinks: true,
      });
      const objects = async (enabled: boolean) =>
        objectsIn(
          await helm(['template', 'shop', parent], { 'order-saga': { ...EVERYTHING, enabled } }),
        );

      assert.equal((await objects(true)).length, everything.length);
      assert.deepEqual(await objects(false), []);
    } finally {
      await rm(parent, { recursive: true, force: true });
    }
  });

  it('takes the values that the guide shows', async () => {
    const guide = await readFile(join(ROOT, 'docs/kubernetes.md'), 'utf8');

    const objects = await render(EXAMPLE, ...guide.match(/(?<=```yaml\n)[^`]*/g)!);

    assert.match(JSON.stringify(podOf(objects, 'worker')), /ORDER_SAGA_OPERATOR_TOKEN/);
    assert.equal(configOf(podOf(objects, 'api')).host, '::');
  });

  it('has the alerts of grafana/alerts.yaml, also as a package', async () => {
    const folder = temporaryFolder('chart');
    try {
      await helm(['package', CHART, `--destination=${folder}`]);
      const archive = join(folder, `order-saga-${packageJson.version}.tgz`);
      const packaged = objectsIn(await helm(['template', 'shop', archive], EVERYTHING));

      const alerts: unknown = parse(await readFile(RULES_FILE, 'utf8'));
      assert.deepEqual(ofKind(everything, 'PrometheusRule')[0]?.spec, alerts);
      assert.deepEqual(ofKind(packaged, 'PrometheusRule')[0]?.spec, alerts);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  });
});
