/** Runs the chart's pods as local processes. Only the ports, the Services' names and the mount paths change. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { temporaryFolder } from '../../support/cleanup.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { ROOT } from '../../support/build.ts';
import { startProcess } from '../../support/process.ts';
import type { TestProcess } from '../../support/process.ts';
import { containerOf, envOf, ofKind, podOf, podsOf, secretFilesOf, selects } from './objects.ts';
import type { KubeObject, PodTemplate, ServiceSpec } from './objects.ts';

/** The contents of Secrets, by name and key. */
export type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>;

export type ProbeName = 'startupProbe' | 'livenessProbe' | 'readinessProbe';

export interface RunningPod extends TestProcess {
  readonly url: string;
  /** The status of the rendered probe, or undefined without a response. */
  readonly probe: (name: ProbeName) => Promise<number | undefined>;
}

export interface Node {
  /** @param command replaces the container's command, as `kubectl exec` does. */
  readonly run: (process: string, command?: readonly string[]) => Promise<RunningPod>;
  readonly stop: () => Promise<void>;
}

export async function createNode(objects: readonly KubeObject[], secrets: Secrets): Promise<Node> {
  const folder = temporaryFolder('pods');
  const ports = new Map<PodTemplate, number>();
  for (const pod of podsOf(objects)) ports.set(pod, await freePort());
  const localUrl = (pod: PodTemplate): string => `http://127.0.0.1:${ports.get(pod)}`;
  const processes: TestProcess[] = [];

  const services = ofKind<ServiceSpec>(objects, 'Service').map(({ metadata, spec }) => {
    assert.ok(spec);
    const [{ port, targetPort }] = spec.ports;
    const [pod, ...others] = podsOf(objects).filter((one) => selects(spec.selector, one));
    assert.ok(pod && others.length === 0, `${metadata.name} must select one process.`);
    assert.equal(containerOf(pod).ports?.[0]?.name, targetPort);
    return [`http://${metadata.name}:${port}`, localUrl(pod)] as const;
  });

  async function environmentOf(pod: PodTemplate): Promise<Record<string, string>> {
    const root = await mkdtemp(join(folder, 'pod-'));
    const replacements = new Map<string, string>(services);
    replacements.set(String(containerOf(pod).ports?.[0]?.containerPort), String(ports.get(pod)));
    for (const { path, secret, key } of secretFilesOf(pod)) {
      const text = secrets[secret]?.[key];
      assert.ok(text !== undefined, `The Secret ${secret} has no key ${key}.`);
      await mkdir(dirname(join(root, path)), { recursive: true });
      await writeFile(join(root, path), text);
      replacements.set(path, join(root, path));
    }
    const env = Object.entries(envOf(pod)).map(
      ([name, value]) => [name, replacements.get(value) ?? value] as const,
    );
    // The image sets NODE_ENV.
    const base = { PATH: dirname(process.execPath), HOME: root, NODE_ENV: 'production' };
    return { ...base, ...Object.fromEntries(env) };
  }

  return {
    run: async (name, command) => {
      const pod = podOf(objects, name);
      const container = containerOf(pod);
      const [program = '', ...args] = command ?? container.command;
      const started = startProcess(program, args, { cwd: ROOT, env: await environmentOf(pod) });
      processes.push(started);
      const probe: RunningPod['probe'] = async (probeName) => {
        const httpGet = container[probeName]?.httpGet;
        assert.ok(httpGet && httpGet.port === container.ports?.[0]?.name);
        return (await fetch(localUrl(pod) + httpGet.path).catch(() => undefined))?.status;
      };
      return { ...started, url: localUrl(pod), probe };
    },
    stop: async () => {
      await Promise.all(processes.map((one) => one.stop('SIGKILL')));
      await rm(folder, { recursive: true, force: true });
    },
  };
}
