import assert from 'node:assert/strict';
import { CHART, helm, render } from './chart/helm.ts';
import type { Values } from './chart/helm.ts';
import { DEMO, secretsFor } from './chart/values.ts';

/** Each mistake overrides valid values. Helm 3 writes a schema's path as `a.b`, and newer versions as `/a/b`. */
const MISTAKES: Readonly<Record<string, readonly [Values, RegExp]>> = {
  'no payment provider': [{ payment: { provider: '' } }, /payment\.provider is required/],
  'an empty payment provider': ['payment:\n  provider:\n', /payment\.provider is required/],
  'an unknown provider': [{ payment: { provider: 'Stripe' } }, /payment.provider.*stripe.*demo/],
  'a Stripe key without a provider': [
    { payment: { provider: '' }, secrets: secretsFor(['STRIPE_SECRET_KEY']) },
    /payment\.provider is required/,
  ],
  'a Stripe key without the bundled service': [
    {
      payment: { enabled: false, provider: '', url: 'https://pay.example.com' },
      secrets: secretsFor(['STRIPE_SECRET_KEY']),
    },
    /STRIPE_SECRET_KEY is set, but payment\.enabled is false/,
  ],
  'Stripe without its key': [{ payment: { provider: 'stripe' } }, /STRIPE_SECRET_KEY is required/],
  'a provider in env': [
    { payment: { env: { PAYMENT_PROVIDER: 'demo' } } },
    /payment\.env\.PAYMENT_PROVIDER is not allowed\. Set payment\.provider/,
  ],
  'a URL beside the bundled service': [
    { payment: { url: 'https://pay.example.com' } },
    /payment\.url is set, but the bundled service is enabled/,
  ],
  'a provider without the bundled service': [
    { payment: { enabled: false, url: 'https://pay.example.com' } },
    /payment\.provider applies only to the bundled service/,
  ],
  'a secret URL beside the bundled service': [
    { secrets: secretsFor(['PAYMENT_URL']) },
    /secrets\.PAYMENT_URL names your own service\. Set payment\.enabled to false/,
  ],
  'a proxy in env and in secrets': [
    { env: { HTTPS_PROXY: 'http://proxy:3128' }, secrets: secretsFor(['HTTPS_PROXY']) },
    /env\.HTTPS_PROXY is not allowed/,
  ],
  'no service at all': [{ inventory: { enabled: false } }, /inventory\.url is required/],
  'a URL without a scheme': [
    { inventory: { enabled: false, url: 'stock:8080' } },
    /inventory.url.*match pattern/,
  ],
  'a tag in the repository': [
    { image: { repository: 'example.com/saga:1' } },
    /image.repository.*match pattern/,
  ],
  'a tag that YAML reads as a number': ['image: { tag: 1.10 }', /image.tag.*string/],
  'a Temporal address with a scheme': [
    { temporal: { address: 'grpc://temporal:7233' } },
    /temporal.address.*match pattern/,
  ],
  'an unknown key': [{ workers: {} }, /workers.* not allowed/],
  'an unknown nested key': [{ api: { replicaCount: 3 } }, /api.*replicaCount.* not allowed/],
  'an unknown secret': [{ secrets: secretsFor(['API_KEY']) }, /secrets.*API_KEY.* not allowed/],
  "a secret's value instead of its name": [
    { secrets: { OPERATOR_KEYS: 'ada:token' } },
    /secrets.OPERATOR_KEYS.*object/,
  ],
  "a badly formed Secret's name": [
    { secrets: { API_KEYS: { name: 'Api_Keys' } } },
    /secrets.API_KEYS.name.*match pattern/,
  ],
  'a prefix that is too long': [{ fullnameOverride: 'a'.repeat(54) }, /fullnameOverride.*53/],
  'a badly formed label': [
    { api: { podLabels: { team: 'a b' } } },
    /podLabels.team.*match pattern/,
  ],
  'a badly formed variable name': [{ env: { 'LOG LEVEL': 'info' } }, /LOG LEVEL/],
  'a number in env': ['env: { MAX_AMOUNT: 10000000 }', /env.MAX_AMOUNT.*string/],
  'a switch that YAML reads as a boolean': ['env: { FAULTS: off }', /env.FAULTS.*string/],
  'a step timeout with a unit': [{ env: { STEP_TIMEOUT_MS: '30s' } }, /STEP_TIMEOUT_MS.*pattern/],
  'a secret in env': [{ env: { API_KEYS: 'a:b' } }, /env\.API_KEYS is not allowed.*secrets\./],
  'a port in env': [{ env: { PORT: '8080' } }, /env\.PORT is not allowed/],
  'a variable with two sources': [
    { env: { POINTS_TOKEN: 'a' }, worker: { secretEnv: secretsFor(['POINTS_TOKEN']) } },
    /worker\.secretEnv\.POINTS_TOKEN is also set/,
  ],
  'memory in thousandths of a byte': [
    { api: { resources: { limits: { memory: '512m' } } } },
    /limits.memory.*Mi\|Gi/,
  ],
  'no memory limit': [{ api: { resources: { limits: { memory: null } } } }, /limits.*memory/],
  'the root user': [{ podSecurityContext: { runAsUser: 0 } }, /runAsUser.*1/],
  'an empty range of replicas': [
    { worker: { autoscaling: { enabled: true, minReplicas: 9 } } },
    /worker\.autoscaling\.minReplicas must not exceed maxReplicas/,
  ],
  'autoscaling without a CPU request': [
    { api: { autoscaling: { enabled: true }, resources: { requests: null } } },
    /api\.resources\.requests\.cpu is required/,
  ],
  'an ingress without its host and its subnet': [
    { ingress: { enabled: true } },
    /ingress\.host is required.*TRUST_PROXY is required/s,
  ],
};

describe('the Helm chart rejects', () => {
  it('its default values, and names all that is missing', async () => {
    await assert.rejects(
      render(),
      /image\.repository.*temporal\.address.*payment\.provider.*secrets\.DATABASE_URL/s,
    );
  });

  it('the bundled inventory without its token', async () => {
    const secrets = secretsFor(
      Object.keys(DEMO.secrets).filter((name) => name !== 'INVENTORY_TOKEN'),
    );

    await assert.rejects(render({ ...DEMO, secrets }), /secrets\.INVENTORY_TOKEN is required/);
  });

  it("a release's name that cannot begin a Service's name", async () => {
    await assert.rejects(helm(['template', '1.shop', CHART], DEMO), /Set fullnameOverride/);
  });

  for (const [mistake, [values, message]] of Object.entries(MISTAKES)) {
    it(mistake, async () => {
      await assert.rejects(render(DEMO, values), message);
    });
  }
});
