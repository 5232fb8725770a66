/** Finds mistakes in a worker's options and sagas, which would otherwise show only in an incident. */
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { SagaRuntime } from '../client/bound-saga.ts';
import { findStep, similarTo, warn } from '../common/index.ts';
import type { SagaDefinition } from '../common/index.ts';

/** @throws TypeError if a step or a compensation has no activity. */
export function requireActivities(definition: SagaDefinition, activities: object): void {
  for (const [name, { run, compensate }] of Object.entries(definition.steps)) {
    const missing = [run, compensate].find((activity) => activity && !(activity in activities));
    if (missing === undefined) continue;
    throw new TypeError(
      `The step "${name}" of ${definition.workflow} needs the activity ${missing}.`,
    );
  }
}

const warned = new Set<string>();

/** The types cannot check `details` that may come from a rejection. A result with a similar field shows the mistake. */
export function warnOfMisspeltDetails(saga: SagaDefinition, name: string, result: unknown): void {
  const { key, details = [] } = findStep(saga, name) ?? {};
  const others = Object.keys(Object(result) as object).filter((one) => !details.includes(one));
  for (const field of details.filter((one) => !(one in Object(result)))) {
    const meant = similarTo(field, others);
    const identity = `${saga.workflow}/${key}/${field}`;
    if (meant === undefined || warned.has(identity)) continue;
    warned.add(identity);
    warn(
      `The step "${name}" of ${saga.workflow} lists \`${field}\` in \`details\`. Did you mean \`${meant}\`?`,
    );
  }
}

export function requireFreeNames(activities: object, own: object): void {
  const taken = Object.keys(own).find((name) => name in activities);
  if (taken === undefined) return;
  throw new TypeError(`Rename your activity ${taken}: sagaPlugin needs that name.`);
}

export function requireTaskQueue({ definition, options }: SagaRuntime, polled: string): void {
  if (options.taskQueue === polled) return;
  throw new TypeError(
    `${definition.workflow} is bound to the task queue "${options.taskQueue}", but the worker polls "${polled}".`,
  );
}

/** It cannot check a prebuilt bundle, or a file that only the bundler can load. @throws TypeError */
export async function requireWorkflows(
  workflowsPath: string | undefined,
  types: readonly string[],
): Promise<void> {
  if (workflowsPath === undefined) return;
  const exported = (await load(workflowsPath).catch(() => undefined)) as
    { readonly default?: unknown } | undefined;
  // A default export is either a CommonJS module, or a workflow that serves every type.
  if (exported === undefined || typeof exported.default === 'function') return;
  const missing = types.filter((type) => !(type in exported || type in Object(exported.default)));
  if (missing.length > 0)
    throw new TypeError(`${workflowsPath} must export ${missing.join(', ')}.`);
}

/** ts-node and Jest compile a file only for `require`. The program's own way comes first, so that the file runs once. */
async function load(path: string): Promise<unknown> {
  const url = pathToFileURL(path).href;
  const requireFile = createRequire(url);
  const required = (): unknown => requireFile(fileURLToPath(url));
  const imported = (): Promise<unknown> => import(url);
  const isCommonJs = requireFile.main !== undefined;
  const [first, second] = isCommonJs ? [required, imported] : [imported, required];
  try {
    return await first();
  } catch {
    return second();
  }
}
