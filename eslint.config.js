import js from '@eslint/js';
import { createNodeResolver, importX } from 'eslint-plugin-import-x';
import tseslint from 'typescript-eslint';
import { noModuleState } from './scripts/no-module-state.js';
import ENTRY_POINTS from './src/saga/entry-points.json' with { type: 'json' };

/** The saga definitions, which are plain data outside the workflow sandbox too. */
const SAGAS = ['workflows/order-saga.ts', 'workflows/refund-saga.ts'];

/**
 * What each folder of `src` may import besides itself and `util`. It applies to types too.
 * The app uses only the library's entry points. The library itself uses none, so sharing a name does not publish it.
 */
const LAYERS = {
  util: [],
  'saga/common': [],
  'saga/model': ['saga/common'],
  'saga/workflow': ['saga/common'],
  'saga/postgres': ['saga/common'],
  'saga/participant': ['saga/common', 'saga/postgres'],
  'saga/client': ['saga/common', 'saga/postgres'],
  'saga/fastify': ['saga/common', 'saga/postgres', 'saga/client'],
  'saga/http': ['saga/common', 'saga/postgres', 'saga/client'],
  'saga/worker': ['saga/common', 'saga/postgres', 'saga/client'],
  'saga/testing': ['saga/common', 'saga/participant', 'saga/worker'],
  'saga/internal': ['saga/common', 'saga/postgres', 'saga/client'],
  domain: ['saga/model'],
  platform: ['saga/model', 'saga/postgres', 'saga/internal', 'domain'],
  services: ['saga/postgres', 'saga/participant', 'saga/internal/index.ts', 'domain', 'platform'],
  pacing: ['saga/model', 'saga/internal', 'domain', 'platform'],
  activities: ['saga/model', 'domain', 'platform', 'pacing'],
  workflows: ['saga/model', 'saga/workflow', 'domain', 'activities'],
  orders: ['saga', 'domain', 'platform', ...SAGAS],
  webhooks: ['saga', 'domain', 'platform', 'workflows/deliver-webhook.ts', 'orders'],
  api: ['saga', 'domain', 'platform', ...SAGAS, 'orders', 'webhooks'],
  worker: ['saga', 'domain', 'platform', 'pacing', 'activities', ...SAGAS, 'orders', 'webhooks'],
  'app.ts': ['platform', 'api', 'worker'],
  client: ['saga/model', 'domain', ...SAGAS, 'orders', 'api/schemas', 'webhooks/endpoints.ts'],
  console: ['saga/model', 'domain', ...SAGAS, 'orders/documents.ts', 'client'],
  launcher: ['saga', 'domain', 'platform', 'services'],
  cli: [
    'saga',
    'domain',
    'platform',
    'services',
    ...SAGAS,
    'orders',
    'webhooks',
    'client',
    'launcher',
  ],
};

const PUBLISHED = ENTRY_POINTS.map((name) => `saga/${name}/index.ts`);
const FOR_THE_APP = [...PUBLISHED, 'saga/internal/index.ts', 'saga/internal/temporal.ts'];

/** In `allowed`, `saga` stands for all of the library's entry points. */
const zoneOf = (folder, allowed) => ({
  target: `src/${folder}`,
  from: 'src',
  except: [...new Set([folder, 'util', ...allowed])].flatMap((name) =>
    !folder.startsWith('saga') && name.startsWith('saga')
      ? FOR_THE_APP.filter((file) => file.startsWith(name))
      : name,
  ),
  message: `src/${folder} may import only: ${allowed.join(', ') || 'itself'}. The app may use only the library's entry points. See LAYERS in eslint.config.js.`,
});

const EXAMPLE_PROJECTS = ['examples/storefront', 'examples/subscription', 'examples/trip'];

const ZONES = [
  ...Object.entries(LAYERS).map(([folder, allowed]) => zoneOf(folder, allowed)),
  {
    target: 'src/saga',
    from: PUBLISHED.map((file) => `src/${file}`),
    message: "An entry point is for the package's users. Import the file that defines the name.",
  },
  ...EXAMPLE_PROJECTS.map((target) => ({
    target,
    from: 'src',
    message: 'Import the package instead.',
  })),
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

/** Bans all imports that match a pattern. */
const banned = (files, regex, message, ignores = []) => ({
  files,
  ignores,
  rules: {
    '@typescript-eslint/no-restricted-imports': ['error', { patterns: [{ regex, message }] }],
  },
});

/** What the hammer may import from `test/support`. These files use nothing of the product. */
const HAMMER_HELPERS =
  'cleanup|delete-workflow|downstream|fake-stripe|local-server|process-table|random|replay-server|send|shop-services|tcp-proxy|token-bucket|until';

const SHARES_NO_CODE = 'The hammer judges the product from outside and shares no code with it.';

const LITERAL_SPREAD = {
  selector: ':matches(SpreadElement, JSXSpreadAttribute) > ObjectExpression',
  message: 'Write the fields out. The compiler does not check a spread for unknown fields.',
};

export default tseslint.config(
  { ignores: ['dist', '**/node_modules', '.data', '.cache', '.hammer', 'coverage'] },
  js.configs.recommended,
  // The rules that need types are in .oxlintrc.json. ESLint's cache would miss a type that changes in another file.
  ...tseslint.configs.strict,
  {
    rules: {
      '@typescript-eslint/consistent-type-imports': 'error',
      eqeqeq: 'error',
      'no-console': 'error',
    },
  },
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
    // Plain JavaScript for Node and the browser. Its test runs it.
    files: ['examples/storefront/**'],
    rules: {
      'no-undef': 'off',
      'no-console': 'off',
      '@typescript-eslint/no-dynamic-delete': 'off',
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
      'import-x/resolver-next': [
        createNodeResolver({ extensionAlias: { '.js': ['.ts', '.tsx', '.js'] } }),
      ],
    },
    rules: {
      'import-x/no-restricted-paths': ['error', { basePath: import.meta.dirname, zones: ZONES }],
    },
  },
  typesOnly(
    ['src/workflows/**', 'src/saga/workflow/**', 'src/saga/{common,model}/**'],
    '^node:|/activities/|/keep-doing',
    'Workflow code runs in a sandbox.',
  ),
  {
    files: ['src/{workflows,domain,util}/**', 'src/saga/{workflow,common,model}/**'],
    plugins: { local: { rules: { 'no-module-state': noModuleState } } },
    rules: { 'local/no-module-state': 'error' },
  },
  typesOnly(
    ['src/console/**', 'src/client/**'],
    '^node:|/(api|orders|platform|webhooks)/|/saga/(?!model/)|/keep-doing',
    'This code runs in a browser, and reaches the API over HTTP.',
  ),
  banned(
    ['test/**', 'bench/**'],
    '/hammer/',
    'Shared helpers belong in test/support.',
    // The tests of the hammer itself.
    ['test/repo/hammer/**'],
  ),
  // Not even types: a type that is wrong in both would hide a bug.
  banned(
    ['hammer/**'],
    `/(src|scripts|bench|dist)/|/test/(?!support/(${HAMMER_HELPERS})[./])`,
    SHARES_NO_CODE,
  ),
  banned(
    [`test/support/@(${HAMMER_HELPERS}){.ts,/*.ts}`],
    '/(src|scripts|bench|dist|hammer)/',
    SHARES_NO_CODE,
  ),
  { rules: { 'no-restricted-syntax': ['error', LITERAL_SPREAD] } },
  {
    // In these tests a response can come before its workflow has closed.
    files: ['test/{api,cli,console,e2e,faults}/**/*.test.ts'],
    rules: {
      'no-restricted-syntax': [
        'error',
        LITERAL_SPREAD,
        {
          selector:
            'Literal[value=/delete from claims/], TemplateElement[value.raw=/delete from claims/]',
          message: 'Use test/support/records.ts, which waits for the workflow to close.',
        },
      ],
    },
  },
  {
    files: ['test/**'],
    rules: { '@typescript-eslint/no-non-null-assertion': 'off' },
  },
);
