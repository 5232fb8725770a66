/** Stand-ins for the Prometheus Operator's two definitions, which are large. They have only the fields that the chart uses. */

const text = { type: 'string' };
const map = { type: 'object', additionalProperties: text };
const object = (properties: object): object => ({ type: 'object', properties });
const list = (properties: object): object => ({ type: 'array', items: object(properties) });

const SPECS = {
  PodMonitor: object({
    selector: object({ matchLabels: map }),
    podMetricsEndpoints: list({
      port: text,
      path: text,
      authorization: object({ credentials: object({ name: text, key: text }) }),
    }),
  }),
  PrometheusRule: object({
    groups: list({
      name: text,
      rules: list({ alert: text, expr: text, for: text, labels: map, annotations: map }),
    }),
  }),
};

export const PROMETHEUS_KINDS = Object.entries(SPECS).map(([kind, spec]) => {
  const [group, plural] = ['monitoring.coreos.com', `${kind.toLowerCase()}s`];
  const schema = { openAPIV3Schema: object({ spec }) };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      names: { kind, plural },
      scope: 'Namespaced',
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  };
});
