import { readdir, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';

/**
 * A step of `npm run build`: bundles the workflows once, so that a worker neither waits seconds for
 * a bundler nor keeps one in its memory. Twice, in fact: what traces them is in a bundle of its own, so that
 * a worker that sends no traces has none of it. Does nothing where neither workflows nor packages have changed.
 */
const dist = fileURLToPath(new URL('../dist', import.meta.url));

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
  ...['workflows', 'domain', 'saga'].map((name) => newestChange(join(dist, name))),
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
  const { code } = await bundleWorkflowCode({
    workflowsPath: join(dist, 'workflows/index.js'),
    workflowInterceptorModules: interceptors,
    // Once, not for each order. Not our own modules: what somebody keeps in one must stay that order's own.
    preloadModules: ['@temporalio/workflow'],
    logger: new DefaultLogger('WARN'),
  });
  // Under another name first: half a bundle would pass for a new one.
  const unfinished = `${bundlePath}.${process.pid}`;
  await writeFile(unfinished, code);
  await rename(unfinished, bundlePath);
}
