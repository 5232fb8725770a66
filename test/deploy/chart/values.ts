/** The sets of values that the tests render. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { CHART } from './helm.ts';

export const EXAMPLE = readFileSync(join(CHART, '../example-values.yaml'), 'utf8');

/** The keys that the value `secrets` accepts. */
export const SECRET_NAMES = Object.keys(
  parse(readFileSync(join(CHART, 'files/secrets.yaml'), 'utf8')) as object,
);

/** These secrets rule out the bundled services. */
export const SERVICE_URLS = ['PAYMENT_URL', 'INVENTORY_URL'];

/** Takes each variable from the key of that name in the Secret `shop`. */
export const secretsFor = (names: readonly string[]): object =>
  Object.fromEntries(names.map((name) => [name, { name: 'shop' }]));

const REQUIRED = {
  image: { repository: 'registry.example.com:5000/team/order-saga' },
  temporal: { address: 'temporal:7233' },
};

export const DEMO = {
  ...REQUIRED,
  payment: { provider: 'demo' },
  secrets: secretsFor([
    'DATABASE_URL',
    'PAYMENT_DATABASE_URL',
    'INVENTORY_DATABASE_URL',
    'API_KEYS',
    'PAYMENT_TOKEN',
    'INVENTORY_TOKEN',
  ]),
};

export const OWN_SERVICES = {
  ...REQUIRED,
  payment: { enabled: false, url: 'https://pay.example.com/v1' },
  inventory: { enabled: false, url: 'http://stock.warehouse:8080' },
  secrets: secretsFor(['DATABASE_URL']),
};

const PLACEMENT = {
  podAnnotations: { 'example.com/mesh': 'off' },
  podLabels: { team: 'checkout' },
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: [{ key: 'dedicated', operator: 'Exists' }],
  affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } },
  topologySpreadConstraints: [
    { topologyKey: 'topology.kubernetes.io/zone', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' },
  ],
  priorityClassName: 'system-cluster-critical',
};

/** Turns on every option, with the longest names that the chart allows. */
export const EVERYTHING = {
  ...REQUIRED,
  image: { ...REQUIRED.image, digest: `sha256:${'ab'.repeat(32)}`, pullSecrets: ['registry'] },
  fullnameOverride: 'a'.repeat(53),
  serviceAccountName: 'default',
  podSecurityContext: { runAsUser: 1_000_680_000, runAsGroup: null, fsGroup: null },
  secrets: secretsFor(SECRET_NAMES.filter((name) => !SERVICE_URLS.includes(name))),
  env: { TRUST_PROXY: '10.0.0.0/8', OUTBOUND_PROXY: 'on' },
  api: { ...PLACEMENT, maxUnavailable: '25%', autoscaling: { enabled: true } },
  worker: {
    autoscaling: { enabled: true },
    resources: { requests: { cpu: 0.5, memory: '1Gi' }, limits: { cpu: 2, memory: '2Gi' } },
    secretEnv: { POINTS_TOKEN: { name: 'points', key: 'token' } },
  },
  payment: { provider: 'stripe' },
  migrate: PLACEMENT,
  service: { annotations: { 'cloud.google.com/backend-config': '{"default": "order-saga"}' } },
  ingress: {
    enabled: true,
    host: 'orders.example.com',
    className: 'traefik',
    tlsSecretName: 'orders-tls',
    annotations: { 'example.com/read-timeout': '90' },
  },
  prometheus: { podMonitor: true, rules: true, labels: { release: 'prometheus' } },
};
