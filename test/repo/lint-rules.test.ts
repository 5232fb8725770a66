import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { LAYERS } from '../../scripts/lint/layers.ts';
import { ROOT } from '../support/build.ts';
import { lintPlanted } from '../support/lint.ts';

const LAYER = 'local(layers)';
const BAN = 'eslint(no-restricted-imports)';

/** A folder, and code that a file in it has. `~/` stands for the way to the root of the checkout. */
type Planted = readonly [folder: string, code: string];

const value = (path: string) => `import { name } from '${path}';`;
const type = (path: string) => `import type { Name } from '${path}';`;

const DELETION = 'delete from claims';

const RULES: Record<string, { reports: readonly Planted[]; allows: readonly Planted[] }> = {
  [LAYER]: {
    reports: [
      ...Object.keys(LAYERS)
        .filter((folder) => !folder.endsWith('.ts'))
        .map((folder): Planted => [
          `src/${folder}`,
          type(folder === 'cli' ? '~/src/api/app.ts' : '~/src/cli/main.ts'),
        ]),
      ['src/domain', "export * from '~/src/orders/documents.ts';"],
      ['src/domain', "export { name } from '~/src/orders/documents.ts';"],
      ['src/domain', "await import('~/src/orders/documents.ts');"],
      ['src/domain', "export type Name = import('~/src/orders/documents.ts').Name;"],
      ['src/domain', "import '~/src/orders/documents.ts';"],
      ['src/domain/account/debts', value('~/src/domain/money-words/debt-words.ts')],
      ['src/domain/money-words', type('~/src/domain/account/debts/debt.ts')],
      ['src/money', value('~/src/domain/account/allocation/allocate.ts')],
      ['src/orders', value('~/src/saga/client/bound-saga.ts')],
      ['src/orders', value('~/src/workflows/place-order.ts')],
      ['src/services', value('~/src/saga/internal/temporal.ts')],
      ['src/workflows', value('~/src/saga/internal/index.ts')],
      ['src/saga/worker', value('~/src/saga/client/index.ts')],
      ['src/saga/common', value('~/src/saga/postgres/store.ts')],
      ['src/cli', value('~/src/client-side/a.ts')],
      ...['domain-sale', 'storefront', 'subscription', 'trip'].map((name): Planted => [
        `examples/${name}`,
        value('~/src/client/index.ts'),
      ]),
    ],
    allows: [
      ['src/domain/deep', value('~/src/domain/money.ts')],
      ['src/domain/money-words', type('~/src/domain/account/index.ts')],
      ['src/console', value('~/src/domain/money-words/debt-words.ts')],
      ['src/domain', value('~/src/util/within.ts')],
      ['src/orders', value('~/src/saga/client/index.ts')],
      ['src/orders', value('~/src/saga/internal/temporal.ts')],
      ['src/orders', value('~/src/workflows/order-saga.ts')],
      ['src/saga/worker', value('~/src/saga/client/bound-saga.ts')],
      ['test', value('~/src/saga/client/bound-saga.ts')],
    ],
  },
  [BAN]: {
    reports: [
      ...['workflows', 'saga/workflow', 'saga/common', 'saga/model'].map((folder): Planted => [
        `src/${folder}`,
        value('node:fs'),
      ]),
      ['src/workflows', value('~/src/activities/step.ts')],
      ['src/workflows', value('~/src/util/keep-doing.ts')],
      ['src/console', value('node:fs')],
      ...['api', 'orders', 'platform', 'webhooks', 'saga/client', 'saga/internal'].map(
        (folder): Planted => ['src/client', value(`~/src/${folder}/index.ts`)],
      ),
      ['src/console/deep', value('~/src/saga/workflow/index.ts')],
      ['src/client', value('~/src/util/keep-doing.ts')],
      ['test/api', type('~/hammer/plan.ts')],
      ['bench', type('~/hammer/plan.ts')],
      ...['src', 'scripts', 'bench', 'dist'].flatMap((folder): Planted[] => [
        ['hammer', type(`~/${folder}/a.ts`)],
        ['test/support/fake-stripe', type(`~/${folder}/a.ts`)],
      ]),
      ['test/support/fake-stripe', type('~/hammer/plan.ts')],
      ['hammer', type('~/test/support/stack.ts')],
      ['hammer/checks', type('~/test/support/until-more.ts')],
      ['hammer', type('~/test/faults/rig.ts')],
    ],
    allows: [
      ['src/workflows', type('~/src/activities/step.ts')],
      ['src/client', type('~/src/orders/documents.ts')],
      ['src/console/deep', value('~/src/saga/model/index.ts')],
      ['test/repo/hammer', value('~/hammer/plan.ts')],
      ['test/support', value('~/src/domain/money.ts')],
      ['hammer', value('~/test/support/until.ts')],
      ['hammer/checks', value('~/test/support/fake-stripe/server.ts')],
    ],
  },
  'local(no-literal-spread)': {
    reports: [['src/api', 'export const a = { ...{ b: 1 } };']],
    allows: [['src/api', 'export const a = (b: boolean) => ({ ...(b && { b }) });']],
  },
  'local(no-record-deletion)': {
    reports: [
      ['test/api', `export const sql = '${DELETION}';`],
      ['test/e2e/deep', `export const sql = \`${DELETION} where key = \${1}\`;`],
    ],
    allows: [['test/support', `export const sql = '${DELETION}';`]],
  },
  'local(no-using)': {
    reports: [
      ['src/workflows', 'await using file = await open();'],
      ['src/client', 'export {}; using file = open();'],
      ['src/console', 'export {}; using file = open();'],
    ],
    allows: [['src/cli', 'export {}; using file = open();']],
  },
  'typescript(no-floating-promises)': {
    reports: [['src/workflows', 'Promise.resolve();']],
    allows: [['src/workflows', 'await Promise.resolve();']],
  },
};

describe('the linter', () => {
  const all = Object.values(RULES).flatMap(({ reports, allows }) => [...reports, ...allows]);
  const fileOf = (planted: Planted) => `${planted[0]}/planted-${all.indexOf(planted)}.test.ts`;
  let messagesOf: Awaited<ReturnType<typeof lintPlanted>>;

  before(async () => {
    messagesOf = await lintPlanted([
      ...all.map((planted) => {
        const [folder, code] = planted;
        const resolved = code.replace(/~\/([^']+)/, (_, path: string) =>
          relative(folder, path).replace(/^(?!\.)/, './'),
        );
        return [fileOf(planted), resolved] as const;
      }),
      ['src/app.ts', value('./cli/main.ts')],
      ['test/support/until.ts', type('../../src/domain/money.ts')],
    ]);
  });

  for (const [rule, { reports, allows }] of Object.entries(RULES)) {
    for (const planted of reports) {
      it(`reports in ${planted.join(': ')}`, () => {
        assert.equal(messagesOf(fileOf(planted), rule).length, 1);
      });
    }
    for (const planted of allows) {
      it(`allows in ${planted.join(': ')}`, () => {
        assert.deepEqual(messagesOf(fileOf(planted), rule), []);
      });
    }
  }

  it('has rules for single files too', () => {
    assert.match(messagesOf('src/app.ts', LAYER).join(), /^src\/app.ts may import only: platform/);
    assert.equal(messagesOf('test/support/until.ts', BAN).length, 1);
  });

  it('has a layer for each folder of src', () => {
    const below = (folder: string) => readdirSync(join(ROOT, 'src', folder));
    const places = [...below(''), ...below('saga').map((name) => `saga/${name}`)];

    assert.deepEqual(
      Object.keys(LAYERS).sort(),
      places.filter((name) => name !== 'saga' && !name.endsWith('.json')).sort(),
    );
  });
});
