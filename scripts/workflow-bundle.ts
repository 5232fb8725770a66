import { readdir, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const dist = join(import.meta.dirname, '../dist');

const workflowsPath = join(dist, 'workflows/index.js');

/** A worker without tracing does not load the tracing interceptors. */
export const BUNDLES = {
  untraced: { path: join(dist, 'workflow-bundle.js'), interceptors: [] },
  traced: {
    path: join(dist, 'traced-workflow-bundle.js'),
    interceptors: [join(dist, 'workflows/traced.js')],
  },
};

export type BundleName = keyof typeof BUNDLES;

/**
 * Bundles the compiled workflows, so that a worker neither waits for a bundler nor keeps one in memory. A bundle is
 * rebuilt only if the workflows or the packages have changed.
 */
export async function bundleWorkflows(
  names: readonly BundleName[] = ['untraced', 'traced'],
): Promise<void> {
  const changedAt = await Promise.all([
    ...['workflows', 'domain', 'saga', 'util'].map((name) => newestChange(join(dist, name))),
    // The SDK is in the bundle, too.
    modifiedAt(join(dist, '../node_modules/.package-lock.json')),
  ]);
  for (const name of names) {
    if ((await modifiedAt(BUNDLES[name].path)) <= Math.max(...changedAt)) await writeBundle(name);
  }
}

async function writeBundle(name: BundleName): Promise<void> {
  const { path, interceptors } = BUNDLES[name];
  // Loading the SDK takes longer than the rest of a build that has nothing to do.
  const { bundleWorkflowCode, DefaultLogger } = await import('@temporalio/worker');
  const { code } = await bundleWorkflowCode({
    workflowsPath,
    workflowInterceptorModules: interceptors,
    // Loads these once instead of per workflow, so no module may keep an order's state. A lint rule checks that.
    preloadModules: ['@temporalio/workflow', workflowsPath],
    logger: new DefaultLogger('WARN'),
  });
  // Write atomically, because a partial bundle would look up to date.
  const unfinished = `${path}.${process.pid}`;
  await writeFile(unfinished, code);
  await rename(unfinished, path);
}

/** Source maps count, because a new comment moves the lines of stack traces and breakpoints. */
async function newestChange(folder: string): Promise<number> {
  const files = (await readdir(folder, { recursive: true })).filter((file) =>
    /\.js(\.map)?$/.test(file),
  );
  return Math.max(...(await Promise.all(files.map((file) => modifiedAt(join(folder, file))))));
}

/** @returns 0 for a missing file. */
const modifiedAt = (path: string): Promise<number> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  );
