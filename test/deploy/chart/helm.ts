import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import { temporaryFolder } from '../../support/cleanup.ts';
import { ROOT } from '../../support/build.ts';
import { execute } from '../../support/process.ts';
import type { KubeObject } from './objects.ts';
import { requireProgram } from './programs.ts';

export const CHART = join(ROOT, 'deploy/helm/order-saga');

/** An object, or the text of a values file. */
export type Values = object | string;

/**
 * Runs Helm without the developer's settings and clusters.
 *
 * @param values a later one overrides the earlier ones.
 * @returns its standard output.
 * @throws Error with its output if it fails.
 */
export async function helm(args: readonly string[], ...values: readonly Values[]): Promise<string> {
  await requireProgram('helm', 'kubernetes-helm');
  const home = temporaryFolder('helm');
  try {
    const flags = await Promise.all(
      values.map(async (one, index) => {
        const file = join(home, `values-${index}.yaml`);
        await writeFile(file, typeof one === 'string' ? one : stringify(one, { version: '1.1' }));
        return `--values=${file}`;
      }),
    );
    const env = { PATH: process.env['PATH'], HOME: home };
    return (await execute('helm', [...args, ...flags], { env })).stdout;
  } finally {
    await rm(home, { recursive: true, force: true });
  }
}

/** The objects of the release `shop` in the namespace `shop`. */
export async function render(...values: readonly Values[]): Promise<KubeObject[]> {
  return objectsIn(await helm(['template', 'shop', CHART, '--namespace=shop'], ...values));
}

/** Kubernetes reads YAML 1.1, in which `on` is a boolean. */
export const objectsIn = (manifest: string): KubeObject[] =>
  parseAllDocuments(manifest, { version: '1.1' }).flatMap(
    (document) => (document.toJS() as KubeObject | null) ?? [],
  );
