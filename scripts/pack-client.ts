/** `npm run pack:client [-- folder]`: packs `src/client` as `@order-saga/client`, and prints the tarball's path. */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clientTypes } from './client-types.js';
import { compile, pack, ROOT } from './pack.js';

const ENTRY = { types: './dist/index.d.ts', default: './dist/index.js' };

const MANIFEST = {
  name: '@order-saga/client',
  description: 'A client for the Order Saga API that retries safely, wherever fetch runs',
  files: ['dist'],
  main: ENTRY.default,
  types: ENTRY.types,
  exports: { '.': ENTRY, './package.json': './package.json' },
};

/** Only what `index.ts` imports is compiled. An import of Node or of the app does not compile. */
const PROJECT = {
  extends: join(ROOT, 'tsconfig.json'),
  compilerOptions: {
    ...{ noEmit: false, declaration: true, rootDir: 'src' },
    ...{ target: 'ES2022', lib: ['ES2022', 'WebWorker'], types: [] },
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
    compile(join(staging, 'tsconfig.json'), join(staging, 'dist'));
    rmSync(join(staging, 'dist/schemas.js'));
    cpSync(join(ROOT, 'docs/client.md'), join(staging, 'README.md'));
  },
);
