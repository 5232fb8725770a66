/** `npm run pack:core [-- folder]`: packs `src/saga` as `@order-saga/core`, and prints the tarball's path. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import ENTRY_POINTS from '../src/saga/entry-points.json' with { type: 'json' };

const ROOT = fileURLToPath(new URL('..', import.meta.url));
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

interface Manifest {
  readonly version: string;
  readonly license: string;
  readonly engines: object;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
}

function manifestOf({ version, license, engines, ...app }: Manifest): object {
  const versions = { ...app.devDependencies, ...app.dependencies };
  // The app may pin a version. The library accepts any compatible one.
  const ranges = (names: readonly string[]): object =>
    Object.fromEntries(names.map((name) => [name, versions[name]?.replace(/^(?=\d)/, '^')]));
  const entry = (folder: string) => ({
    types: `./dist/saga/${folder}/index.d.ts`,
    default: `./dist/saga/${folder}/index.js`,
  });
  return {
    name: '@order-saga/core',
    description: 'Idempotent HTTP requests and compensating sagas on Temporal and Postgres',
    ...{ version, license, engines, private: true, type: 'module', sideEffects: false },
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

const destination = resolve(process.argv[2] ?? ROOT);
const staging = mkdtempSync(join(tmpdir(), 'order-saga-core-'));
try {
  const tsc = createRequire(import.meta.url).resolve('typescript/bin/tsc');
  const project = ['-p', join(ROOT, 'tsconfig.core.json'), '--outDir', join(staging, 'dist')];
  execFileSync(process.execPath, [tsc, ...project], { stdio: 'inherit' });
  const app = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as Manifest;
  writeFileSync(join(staging, 'package.json'), JSON.stringify(manifestOf(app), undefined, 2));
  cpSync(join(ROOT, 'migrations/saga'), join(staging, 'migrations/saga'), { recursive: true });
  cpSync(join(ROOT, 'LICENSE'), join(staging, 'LICENSE'));
  cpSync(join(ROOT, 'docs/library.md'), join(staging, 'README.md'));
  const tutorial = readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8');
  writeFileSync(join(staging, 'tutorial.md'), tutorial.replaceAll('](library.md', '](README.md'));
  // On Windows npm is a batch file, which only a shell can run.
  const options = { cwd: staging, encoding: 'utf8', shell: process.platform === 'win32' } as const;
  const name = execFileSync('npm', ['pack', '--silent'], options).trim();
  mkdirSync(destination, { recursive: true });
  cpSync(join(staging, name), join(destination, name));
  process.stdout.write(`${join(destination, name)}\n`);
} finally {
  rmSync(staging, { recursive: true, force: true });
}
