import { readdir, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * A step of `npm run build`: bundles the workflows, so that a worker neither waits for a bundler nor keeps one in
 * memory. A second bundle has the tracing interceptors, which a worker without tracing does not load. A bundle is
 * rebuilt only if the workflows or the packages have changed.
 */
const dist = fileURLToPath(new URL('../dist', import.meta.url));

const workflowsPath = join(dist, 'workflows/index.js');

const BUNDLES = [
  { name: 'workflow-bundle.js', interceptors: [] },
  { name: 'traced-workflow-bundle.js', interceptors: [join(dist, 'workflows/traced.js')] },
];

async function newestChange(folder: string): Promise<number> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && entry.name.endsWith('.js'));
  const times = await Promise.all(
    files.map(async (file) => (await stat(join(file.parentPath, file.name))).mtimeMs),
  );
  return Math.max(...times);
}

const changedAt = await Promise.all([
  ...['workflows', 'domain', 'saga', 'util'].map((name) => newestChange(join(dist, name))),
  // The SDK is in the bundle, too.
  stat(join(dist, '../node_modules/.package-lock.json')).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  ),
]);
for (const { name, interceptors } of BUNDLES) {
  const bundlePath = join(dist, name);
  const bundledAt = await stat(bundlePath).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  );
  if (bundledAt > Math.max(...changedAt)) continue;
  // Loading the SDK takes longer than the rest of a build that has nothing to do.
  const { bundleWorkflowCode, DefaultLogger } = await import('@temporalio/worker');
  const { code } = await bundleWorkflowCode({
    workflowsPath,
    workflowInterceptorModules: interceptors,
    // Loads these once instead of per workflow, so no module may keep an order's state. ESLint checks that.
    preloadModules: ['@temporalio/workflow', workflowsPath],
    logger: new DefaultLogger('WARN'),
  });
  // Write atomically, because a partial bundle would look up to date.
  const unfinished = `${bundlePath}.${process.pid}`;
  await writeFile(unfinished, code);
  await rename(unfinished, bundlePath);
}
