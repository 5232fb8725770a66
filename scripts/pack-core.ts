/** `npm run pack:core [-- folder]`: packs `src/saga` as `@order-saga/core`, and prints the tarball's path. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ENTRY_POINTS from '../src/saga/entry-points.json' with { type: 'json' };
import { compile, pack, ROOT } from './pack.js';
import type { AppManifest } from './pack.js';

const SUBPATHS = ENTRY_POINTS.filter((name) => name !== 'client');
const DEPENDENCIES = [
  '@types/pg',
  'canonicalize',
  'dataloader',
  'fastify-plugin',
  'p-limit',
  'postgrator',
];
const TEMPORAL = ['activity', 'client', 'common', 'testing', 'worker', 'workflow'];

function manifestOf(app: AppManifest): object {
  const versions = { ...app.devDependencies, ...app.dependencies };
  // The app pins each version. The library accepts any compatible one.
  const ranges = (names: readonly string[]): object =>
    Object.fromEntries(names.map((name) => [name, versions[name]?.replace(/^(?=\d)/, '^')]));
  const entry = (folder: string) => ({
    types: `./dist/saga/${folder}/index.d.ts`,
    default: `./dist/saga/${folder}/index.js`,
  });
  return {
    name: '@order-saga/core',
    description: 'Idempotent HTTP requests and compensating sagas on Temporal and Postgres',
    types: entry('client').types,
    exports: {
      '.': entry('client'),
      ...Object.fromEntries(SUBPATHS.map((name) => [`./${name}`, entry(name)])),
      './package.json': './package.json',
    },
    // For TypeScript's `node10` resolution, which ignores `exports`.
    typesVersions: { '*': Object.fromEntries(SUBPATHS.map((name) => [name, [entry(name).types]])) },
    dependencies: ranges(DEPENDENCIES),
    peerDependencies: ranges([...TEMPORAL.map((name) => `@temporalio/${name}`), 'fastify', 'pg']),
    peerDependenciesMeta: {
      '@temporalio/testing': { optional: true },
      fastify: { optional: true },
    },
  };
}

/** An editor shows `@internal` only in a tooltip. It strikes out a deprecated name, and offers it last. */
function deprecateInternals(dist: string): void {
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.d.ts')) continue;
    const path = join(dist, file);
    const tags =
      '@internal @deprecated For use by Order Saga itself. It is exported only for compatibility.';
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll('* @internal', `* ${tags}`));
  }
}

pack(manifestOf, (staging) => {
  compile(join(ROOT, 'tsconfig.core.json'), join(staging, 'dist'));
  deprecateInternals(join(staging, 'dist'));
  cpSync(join(ROOT, 'migrations/saga'), join(staging, 'migrations/saga'), { recursive: true });
  cpSync(join(ROOT, 'docs/library.md'), join(staging, 'README.md'));
  const tutorial = readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8');
  writeFileSync(join(staging, 'tutorial.md'), tutorial.replaceAll('](library.md', '](README.md'));
});
