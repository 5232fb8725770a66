import { access, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { fileOfRenamedPackage } from './debian-package.ts';
import { runProcess } from './process.ts';

export const RULES_FILE = join(import.meta.dirname, '../../grafana/alerts.yaml');

export interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: { readonly severity: string };
  readonly annotations: { readonly summary: string; readonly runbook: string };
}

export async function alertRules(): Promise<readonly Rule[]> {
  const { groups } = parse(await readFile(RULES_FILE, 'utf8')) as { groups: { rules: Rule[] }[] };
  return groups.flatMap(({ rules }) => rules);
}

/** The path of promtool. @throws Error if it is missing and cannot be downloaded. */
export async function promtool(): Promise<string> {
  if ((await runProcess('promtool', ['--version'])).exitCode === 0) return 'promtool';
  return fileOfRenamedPackage(['prometheus', 'promtool'], async (root) => {
    const path = join(root, 'usr/bin/promtool');
    return access(path).then(
      () => path,
      () => undefined,
    );
  });
}
