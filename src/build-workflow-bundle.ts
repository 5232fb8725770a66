import { readdir, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';

/**
 * The last step of `npm run build`: bundles the workflows once, so that a worker neither waits seconds for
 * a bundler nor keeps one in its memory. Twice, in fact: what traces them is in a bundle of its own, so that
 * a worker that sends no traces has none of it. Does nothing where neither workflows nor packages have changed.
 */
const dist = fileURLToPath(new URL('.', import.meta.url));

const BUNDLES = [
  { name: 'workflow-bundle.js', interceptors: [] },
  { name: 'traced-workflow-bundle.js', interceptors: [join(dist, 'workflows/traced.js')] },
];

/**
 * 6 lines of a stack, two of them of Node's own, instead of 10: the SDK takes a stack of each promise that a workflow
 * makes, and an order takes 3 % less time so. The Web UI's "Call Stack" has the innermost four.
 */
const STACK_FRAMES = 6;

async function newestChange(folder: string): Promise<number> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && entry.name.endsWith('.js'));
  const times = await Promise.all(
    files.map(async (file) => (await stat(join(file.parentPath, file.name))).mtimeMs),
  );
  return Math.max(...times);
}

const changedAt = await Promise.all([
  ...['workflows', 'domain'].map((name) => newestChange(join(dist, name))),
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
  const { code: bundled } = await bundleWorkflowCode({
    workflowsPath: join(dist, 'workflows/index.js'),
    workflowInterceptorModules: interceptors,
    // Once, not for each order. Not our own modules: what somebody keeps in one must stay that order's own.
    preloadModules: ['@temporalio/workflow'],
    logger: new DefaultLogger('WARN'),
  });
  // The first line tells the worker the SDK's version, and the map of the sources counts lines: so on the second.
  const code = bundled.replace('\n', `\nError.stackTraceLimit=${STACK_FRAMES};`);
  // Under another name first: half a bundle would pass for a new one.
  const unfinished = `${bundlePath}.${process.pid}`;
  await writeFile(unfinished, code);
  await rename(unfinished, bundlePath);
}
