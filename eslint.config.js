import js from '@eslint/js';
import { createNodeResolver, importX } from 'eslint-plugin-import-x';
import tseslint from 'typescript-eslint';

/** The saga definitions, which are plain data outside the workflow sandbox too. */
const SAGAS = ['workflows/order-saga.ts', 'workflows/refund-saga.ts'];

/**
 * What each folder of `src` may import besides itself. It applies to types too.
 * The library's folders are open to others only through their `index.ts`.
 */
const LAYERS = {
  'saga/common': [],
  'saga/runtime': [],
  'saga/workflow': ['saga/common'],
  'saga/postgres': ['saga/common', 'saga/runtime'],
  'saga/participant': ['saga/postgres'],
  'saga/client': ['saga/common', 'saga/runtime', 'saga/postgres'],
  'saga/fastify': ['saga/common', 'saga/runtime', 'saga/postgres', 'saga/client'],
  'saga/worker': ['saga/common', 'saga/runtime', 'saga/postgres', 'saga/client'],
  'saga/testing': ['saga/common', 'saga/worker'],
  domain: ['saga/common'],
  platform: ['saga/common', 'saga/runtime', 'saga/postgres', 'saga/client', 'domain'],
  services: ['saga/runtime', 'saga/postgres', 'saga/participant', 'domain', 'platform'],
  activities: ['saga/common', 'domain', 'platform'],
  workflows: ['saga/common', 'saga/workflow', 'domain', 'activities'],
  'workflows/legacy': [],
  orders: ['saga', 'domain', 'platform', ...SAGAS],
  webhooks: ['saga', 'domain', 'platform', 'workflows/deliver-webhook.ts', 'orders'],
  api: ['saga', 'domain', 'platform', ...SAGAS, 'orders', 'webhooks'],
  worker: ['saga', 'domain', 'platform', 'activities', ...SAGAS, 'orders', 'webhooks'],
  'app.ts': ['platform', 'api', 'worker'],
  client: ['saga/common', 'domain', ...SAGAS, 'orders/documents.ts'],
  console: ['saga/common', 'domain', ...SAGAS, 'orders/documents.ts', 'client'],
  launcher: ['saga', 'platform', 'services'],
  cli: ['saga', 'domain', 'platform', 'services', ...SAGAS, 'orders', 'client', 'launcher'],
};

const LIBRARY = Object.keys(LAYERS).filter((folder) => folder.startsWith('saga/'));
const entryPoints = (folder) =>
  folder.startsWith('saga')
    ? LIBRARY.filter((part) => part.startsWith(folder)).map((part) => `${part}/index.ts`)
    : [folder];

const ZONES = [
  ...Object.entries(LAYERS).map(([folder, allowed]) => ({
    target: `src/${folder}`,
    from: 'src',
    except: [folder, ...allowed.flatMap(entryPoints)],
    message: `src/${folder} may import only: ${allowed.join(', ') || 'itself'}. See LAYERS in eslint.config.js.`,
  })),
  { target: 'examples/subscription', from: 'src', message: 'Import the package instead.' },
  {
    target: 'src/workflows/!(index).ts',
    from: 'src/workflows/legacy',
    message: 'Only the dispatcher imports legacy code.',
  },
];

/** Bans value imports that match a pattern. */
const typesOnly = (files, regex, message) => ({
  files,
  rules: {
    '@typescript-eslint/no-restricted-imports': [
      'error',
      { patterns: [{ regex, message, allowTypeImports: true }] },
    ],
  },
});

export default tseslint.config(
  { ignores: ['dist', '**/node_modules', '.data', '.cache', '.hammer', 'coverage'] },
  js.configs.recommended,
  ...tseslint.configs.strictTypeChecked,
  {
    languageOptions: {
      parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      // A forgotten await loses an undo.
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      eqeqeq: 'error',
      'no-console': 'error',
    },
  },
  // The example has its own tsconfig.json, and its packages are not installed here. `npm run typecheck` covers it.
  { files: ['**/*.js', 'examples/subscription/**'], ...tseslint.configs.disableTypeChecked },
  {
    // Plain JavaScript: the packages of the bench's peers are not installed where this is checked.
    files: ['deploy/**', 'bin/**', 'bench/peers/**'],
    languageOptions: {
      globals: {
        process: 'readonly',
        fetch: 'readonly',
        AbortSignal: 'readonly',
        URL: 'readonly',
      },
    },
  },
  {
    files: ['src/launcher/**', 'bench/**', 'src/cli/migrate.ts'],
    rules: { 'no-console': 'off' },
  },
  {
    files: ['src/**', 'examples/**'],
    plugins: { 'import-x': importX },
    settings: {
      'import-x/extensions': ['.ts', '.tsx'],
      'import-x/resolver-next': [
        createNodeResolver({ extensionAlias: { '.js': ['.ts', '.tsx', '.js'] } }),
      ],
    },
    rules: {
      'import-x/no-cycle': ['error', { ignoreExternal: true }],
      'import-x/no-restricted-paths': ['error', { basePath: import.meta.dirname, zones: ZONES }],
    },
  },
  typesOnly(
    ['src/workflows/**', 'src/saga/workflow/**', 'src/saga/common/**'],
    '^node:|/activities/',
    'Workflow code runs in a sandbox.',
  ),
  typesOnly(
    ['src/console/**', 'src/client/**'],
    '^node:|/(orders|platform)/|/saga/(?!common/)',
    'This code runs in a browser, and reaches the API over HTTP.',
  ),
  {
    // Types neither: a type that is wrong in both would hide what it is to find.
    files: ['hammer/**'],
    rules: {
      '@typescript-eslint/no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              regex: '/(src|scripts|test|bench|dist)/',
              message: 'The hammer judges the product from outside and shares no code with it.',
            },
          ],
        },
      ],
    },
  },
  {
    // it() callbacks of mocha and fixtures may be async without being awaited by us.
    files: ['test/**'],
    rules: {
      '@typescript-eslint/no-non-null-assertion': 'off',
      // Activities are functions in an object literal, not methods.
      '@typescript-eslint/unbound-method': 'off',
    },
  },
);
