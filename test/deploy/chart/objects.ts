/** The fields of Kubernetes objects that the tests read. */
import assert from 'node:assert/strict';

export type Labels = Readonly<Record<string, string>>;

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly securityContext: { readonly readOnlyRootFilesystem: boolean };
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly lifecycle?: { readonly preStop: { readonly sleep: { readonly seconds: number } } };
}

interface SecretSource {
  readonly name: string;
  readonly items: readonly { readonly key: string; readonly path: string }[];
}

export interface PodTemplate {
  readonly metadata: { readonly labels: Labels };
  readonly spec: {
    readonly containers: readonly [Container];
    readonly terminationGracePeriodSeconds?: number;
    readonly volumes: readonly {
      readonly name: string;
      readonly projected?: { readonly sources: readonly { readonly secret: SecretSource }[] };
    }[];
  };
}

export interface KubeObject<Spec = Readonly<Record<string, unknown>>> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly labels?: Labels;
    readonly annotations?: Labels;
  };
  readonly spec?: Spec;
}

export interface ServiceSpec {
  readonly selector: Labels;
  readonly ports: readonly [{ readonly port: number; readonly targetPort: string }];
}

export const ofKind = <Spec = Readonly<Record<string, unknown>>>(
  objects: readonly KubeObject[],
  kind: string,
): KubeObject<Spec>[] => objects.filter((one) => one.kind === kind) as KubeObject<Spec>[];

/** The pod templates of the Deployments and the Job. */
export const podsOf = (objects: readonly KubeObject[]): PodTemplate[] =>
  objects.flatMap(({ spec }) => (spec?.['template'] as PodTemplate | undefined) ?? []);

export const containerOf = (pod: PodTemplate): Container => pod.spec.containers[0];

export function podOf(objects: readonly KubeObject[], process: string): PodTemplate {
  const pod = podsOf(objects).find((one) => containerOf(one).name === process);
  assert.ok(pod, `The chart rendered no pod for ${process}.`);
  return pod;
}

/** The literal variables, as the process sees them: Kubernetes turns `$$` into `$`. */
export const envOf = (pod: PodTemplate): Record<string, string> =>
  Object.fromEntries(
    containerOf(pod).env.flatMap(({ name, value }) =>
      value === undefined ? [] : [[name, value.replaceAll('$$', '$')]],
    ),
  );

export interface SecretFile {
  /** In the container. */
  readonly path: string;
  readonly secret: string;
  readonly key: string;
}

export function secretFilesOf(pod: PodTemplate): SecretFile[] {
  return containerOf(pod).volumeMounts.flatMap(({ name, mountPath }) => {
    const sources = pod.spec.volumes.find((one) => one.name === name)?.projected?.sources ?? [];
    return sources.flatMap(({ secret }) =>
      secret.items.map(({ key, path }) => ({
        path: `${mountPath}/${path}`,
        secret: secret.name,
        key,
      })),
    );
  });
}

export const selects = (selector: Labels, pod: PodTemplate): boolean =>
  Object.entries(selector).every(([name, value]) => pod.metadata.labels[name] === value);
