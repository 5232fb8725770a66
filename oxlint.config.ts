import { defineConfig } from 'oxlint';
import type { OxlintOverride } from 'oxlint';

type Rules = NonNullable<OxlintOverride['rules']>;

/** Beside the category `correctness`. */
const RULES: Rules = {
  eqeqeq: 'error',
  'no-array-constructor': 'error',
  'no-case-declarations': 'error',
  'no-console': 'error',
  'no-empty': 'error',
  'no-fallthrough': 'error',
  'no-prototype-builtins': 'error',
  'no-regex-spaces': 'error',
  'no-unexpected-multiline': 'error',
  // Without options, Oxlint would allow a name that begins with an underscore.
  'no-unused-vars': ['error', { args: 'after-used' }],
  'no-useless-assignment': 'error',
  'no-useless-constructor': 'error',
  'no-var': 'error',
  'prefer-const': 'error',
  'prefer-rest-params': 'error',
  'prefer-spread': 'error',
  'preserve-caught-error': 'error',
  'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
  'typescript/consistent-type-imports': 'error',
  'typescript/no-dynamic-delete': 'error',
  'typescript/no-empty-object-type': 'error',
  'typescript/no-explicit-any': 'error',
  'typescript/no-extraneous-class': 'error',
  'typescript/no-invalid-void-type': 'error',
  'typescript/no-namespace': 'error',
  'typescript/no-non-null-asserted-nullish-coalescing': 'error',
  'typescript/no-non-null-assertion': 'error',
  'typescript/no-require-imports': 'error',
  'typescript/no-unnecessary-type-constraint': 'error',
  'typescript/no-unsafe-function-type': 'error',
  'typescript/prefer-literal-enum-member': 'error',
  'typescript/unified-signatures': 'error',
  'typescript/require-array-sort-compare': 'off',
  'local/layers': 'error',
  'local/no-literal-spread': 'error',
};

const RULES_WITH_TYPES: Rules = {
  'typescript/await-thenable': 'error',
  'typescript/no-array-delete': 'error',
  'typescript/no-base-to-string': 'error',
  'typescript/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
  'typescript/no-deprecated': 'error',
  'typescript/no-duplicate-type-constituents': 'error',
  // A forgotten await loses a compensation.
  'typescript/no-floating-promises': 'error',
  'typescript/no-for-in-array': 'error',
  'typescript/no-generated-empty-object-type': 'error',
  'typescript/no-implied-eval': 'error',
  'typescript/no-meaningless-void-operator': 'error',
  'typescript/no-misused-promises': 'error',
  'typescript/no-misused-spread': 'error',
  'typescript/no-mixed-enums': 'error',
  'typescript/no-redundant-type-constituents': 'error',
  'typescript/no-unnecessary-boolean-literal-compare': 'error',
  'typescript/no-unnecessary-condition': 'error',
  'typescript/no-unnecessary-template-expression': 'error',
  'typescript/no-unnecessary-type-arguments': 'error',
  'typescript/no-unnecessary-type-assertion': 'error',
  'typescript/no-unnecessary-type-conversion': 'error',
  'typescript/no-unnecessary-type-parameters': 'error',
  'typescript/no-unsafe-argument': 'error',
  'typescript/no-unsafe-assignment': 'error',
  'typescript/no-unsafe-call': 'error',
  'typescript/no-unsafe-enum-comparison': 'error',
  'typescript/no-unsafe-member-access': 'error',
  'typescript/no-unsafe-return': 'error',
  'typescript/no-unsafe-unary-minus': 'error',
  'typescript/no-useless-default-assignment': 'error',
  'typescript/only-throw-error': 'error',
  'typescript/prefer-promise-reject-errors': 'error',
  'typescript/prefer-reduce-type-parameter': 'error',
  'typescript/prefer-return-this-type': 'error',
  'typescript/related-getter-setter-pairs': 'error',
  'typescript/require-await': 'error',
  'typescript/restrict-plus-operands': [
    'error',
    {
      allowAny: false,
      allowBoolean: false,
      allowNullish: false,
      allowNumberAndString: false,
      allowRegExp: false,
    },
  ],
  'typescript/restrict-template-expressions': ['error', { allowNumber: true }],
  'typescript/return-await': ['error', 'error-handling-correctness-only'],
  'typescript/unbound-method': 'error',
  'typescript/use-unknown-in-catch-callback-variable': 'error',
};

const WITHOUT_TYPES = [
  '**/*.js',
  // These have their own tsconfig.json, and the library is not installed there. `npm run typecheck` covers them.
  'examples/{domain-sale,subscription,trip}/**',
  // The package tests install and compile these.
  'test/e2e/packages/projects/**',
];

const WORKFLOW_CODE = ['src/workflows/**', 'src/saga/{workflow,common,model}/**'];
const WORKFLOW_BUNDLE = [...WORKFLOW_CODE, 'src/{domain,util}/**'];
const BROWSER_CODE = ['src/{console,client}/**'];

/** What the hammer may import from `test/support`. These files use nothing of the product. */
const HAMMER_HELPERS = [
  'cleanup',
  'delete-workflow',
  'downstream',
  'fake-stripe',
  'local-server',
  'process-table',
  'random',
  'replay-server',
  'send',
  'shop-services',
  'tcp-proxy',
  'token-bucket',
  'until',
].flatMap((name) => [`test/support/${name}.ts`, `test/support/${name}/*.ts`]);

const SHARES_NO_CODE = 'The hammer judges the product from outside and shares no code with it.';

/** Bans the imports that match one of the patterns. A later override replaces an earlier one's patterns. */
const banImports = (
  patterns: readonly ({ regex: string } | { group: string[] })[],
  options: { readonly message: string; readonly allowTypeImports?: true },
): Rules => ({
  'no-restricted-imports': ['error', { patterns: patterns.map((one) => ({ ...one, ...options })) }],
});

export default defineConfig({
  plugins: ['typescript'],
  jsPlugins: ['./scripts/lint/plugin.ts'],
  categories: { correctness: 'error' },
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  rules: { ...RULES, ...RULES_WITH_TYPES },
  overrides: [
    {
      files: WITHOUT_TYPES,
      rules: Object.fromEntries(Object.keys(RULES_WITH_TYPES).map((name) => [name, 'off'])),
    },
    {
      // The compiler finds these mistakes in TypeScript.
      files: ['**/*.js'],
      env: { node: true },
      rules: { 'no-redeclare': 'error', 'no-undef': 'error' },
    },
    {
      // Plain JavaScript for Node and the browser. Its test runs it.
      files: ['examples/storefront/**'],
      rules: { 'no-undef': 'off', 'no-console': 'off', 'typescript/no-dynamic-delete': 'off' },
    },
    {
      files: ['src/launcher/**', 'bench/**', 'src/cli/migrate.ts'],
      rules: { 'no-console': 'off' },
    },
    {
      files: ['test/**'],
      rules: {
        'typescript/no-non-null-assertion': 'off',
        // Activities are functions in an object literal, not methods.
        'typescript/unbound-method': 'off',
      },
    },
    {
      // In these tests a response can come before its workflow has closed.
      files: ['test/{api,cli,console,e2e,faults}/**/*.test.ts'],
      rules: { 'local/no-record-deletion': 'error' },
    },
    { files: WORKFLOW_BUNDLE, rules: { 'local/no-module-state': 'error' } },
    { files: [...WORKFLOW_BUNDLE, ...BROWSER_CODE], rules: { 'local/no-using': 'error' } },
    {
      files: WORKFLOW_CODE,
      rules: banImports([{ regex: '^node:|/activities/|/keep-doing' }], {
        message: 'Workflow code runs in a sandbox.',
        allowTypeImports: true,
      }),
    },
    {
      files: BROWSER_CODE,
      rules: banImports(
        [
          { regex: '^node:|/(api|orders|platform|webhooks)/|/keep-doing' },
          { group: ['**/saga/**', '!**/saga/model/**'] },
        ],
        {
          message: 'This code runs in a browser, and reaches the API over HTTP.',
          allowTypeImports: true,
        },
      ),
    },
    {
      files: ['test/**', 'bench/**'],
      // The tests of the hammer itself.
      excludeFiles: ['test/repo/hammer/**'],
      rules: banImports([{ regex: '/hammer/' }], {
        message: 'Shared helpers belong in test/support.',
      }),
    },
    {
      // Not even types: a type that is wrong in both would hide a bug.
      files: ['hammer/**'],
      rules: banImports(
        [
          { regex: '/(src|scripts|bench|dist)/' },
          { group: ['**/test/**', ...HAMMER_HELPERS.map((file) => `!**/${file}`)] },
        ],
        { message: SHARES_NO_CODE },
      ),
    },
    {
      files: HAMMER_HELPERS,
      rules: banImports([{ regex: '/(src|scripts|bench|dist|hammer)/' }], {
        message: SHARES_NO_CODE,
      }),
    },
  ],
});
