/** `npm run pack:client [-- folder]`: packs `src/client` as `@order-saga/client`, and prints the tarball's path. */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clientTypes } from './client-types.ts';
import { compile, pack, ROOT } from './pack.ts';

const entry = (format: string) => ({
  types: `./dist/${format}/index.d.ts`,
  default: `./dist/${format}/index.js`,
});

const MANIFEST = {
  name: '@order-saga/client',
  description: 'A client for the Order Saga API that retries safely, wherever fetch runs',
  type: 'module',
  files: ['dist'],
  main: entry('commonjs').default,
  types: entry('commonjs').types,
  exports: {
    '.': { import: entry('module'), require: entry('commonjs') },
    './package.json': './package.json',
  },
};

/** Only what `index.ts` imports is compiled. An import of Node or of the app does not compile. */
const PROJECT = {
  extends: join(ROOT, 'tsconfig.json'),
  compilerOptions: {
    noEmit: false,
    declaration: true,
    rootDir: 'src',
    verbatimModuleSyntax: false,
    target: 'ES2022',
    lib: ['ES2022', 'WebWorker'],
    types: [],
  },
  include: ['src/index.ts'],
  exclude: [],
};

pack(
  () => MANIFEST,
  (staging) => {
    cpSync(join(ROOT, 'src/client'), join(staging, 'src'), { recursive: true });
    writeFileSync(join(staging, 'src/schemas.ts'), clientTypes());
    writeFileSync(join(staging, 'tsconfig.json'), JSON.stringify(PROJECT));
    for (const type of ['module', 'commonjs']) {
      // The nearest package.json sets the format, for the compiler and later for Node.
      const [outDir, manifest] = [join(staging, 'dist', type), { type, sideEffects: false }];
      writeFileSync(join(staging, 'src/package.json'), JSON.stringify(manifest));
      compile(join(staging, 'tsconfig.json'), outDir);
      cpSync(join(staging, 'src/package.json'), join(outDir, 'package.json'));
      rmSync(join(outDir, 'schemas.js'));
    }
    cpSync(join(ROOT, 'docs/client.md'), join(staging, 'README.md'));
  },
);
