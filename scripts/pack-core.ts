/** `npm run pack:core [-- folder]`: packs `src/saga` as `@order-saga/core`, and prints the tarball's path. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ENTRY_POINTS from '../src/saga/entry-points.json' with { type: 'json' };
import { buildCommonJs, vendoredDependencies } from './commonjs.ts';
import { pack, ROOT } from './pack.ts';
import type { AppManifest } from './pack.ts';

const SUBPATHS = ENTRY_POINTS.filter((name) => name !== 'client');
const DEPENDENCIES = ['canonicalize', 'dataloader', 'fastify-plugin'];
const TEMPORAL = ['activity', 'client', 'common', 'testing', 'worker', 'workflow'];

/** Each range begins at the oldest version that a project in `test/e2e/packages/projects` installs. */
const PEERS = {
  ...Object.fromEntries(TEMPORAL.map((name) => [`@temporalio/${name}`, '^1.21.0'])),
  fastify: '^5.0.0',
  pg: '^8.16.0',
};

/**
 * A peer, because a pool's type must come from the project's own copy. Also a dependency, for a project that has
 * none and whose package manager installs no peers.
 */
const PG_TYPES = { '@types/pg': '^8.11.0' };

const entry = (folder: string) => ({
  types: `./dist/saga/${folder}/index.d.ts`,
  default: `./dist/saga/${folder}/index.js`,
});

function manifestOf(app: AppManifest): object {
  // The app pins each version. The library accepts any compatible one.
  const ranges = (names: readonly string[]): object =>
    Object.fromEntries(
      names.map((name) => [name, app.dependencies[name]?.replace(/^(?=\d)/, '^')]),
    );
  return {
    name: '@order-saga/core',
    description: 'Idempotent HTTP requests and compensating sagas on Temporal and Postgres',
    type: 'commonjs',
    main: entry('client').default,
    types: entry('client').types,
    exports: {
      '.': entry('client'),
      ...Object.fromEntries(SUBPATHS.map((name) => [`./${name}`, entry(name)])),
      './package.json': './package.json',
    },
    // For TypeScript's `node10` resolution, which ignores `exports`.
    typesVersions: { '*': Object.fromEntries(SUBPATHS.map((name) => [name, [entry(name).types]])) },
    dependencies: { ...PG_TYPES, ...ranges(DEPENDENCIES), ...vendoredDependencies() },
    peerDependencies: { ...PG_TYPES, ...PEERS },
    peerDependenciesMeta: {
      // The worker brings these two at its own version. For a required peer, npm would add the newest beside them.
      '@temporalio/activity': { optional: true },
      '@temporalio/common': { optional: true },
      '@temporalio/testing': { optional: true },
      fastify: { optional: true },
    },
  };
}

pack(manifestOf, (staging) => {
  const entryTypes = ENTRY_POINTS.map((name) => join(staging, entry(name).types));
  buildCommonJs(join(staging, 'dist'), entryTypes);
  cpSync(join(ROOT, 'migrations/saga'), join(staging, 'migrations/saga'), { recursive: true });
  cpSync(join(ROOT, 'docs/library.md'), join(staging, 'README.md'));
  const tutorial = readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8');
  writeFileSync(join(staging, 'tutorial.md'), tutorial.replaceAll('](library.md', '](README.md'));
});
