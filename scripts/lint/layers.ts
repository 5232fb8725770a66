/** The lint rule for which folder may import which. */
import { dirname, join, relative, sep } from 'node:path';
import type { ESTree, Rule } from '@oxlint/plugins';
import ENTRY_POINTS from '../../src/saga/entry-points.json' with { type: 'json' };

/** The saga definitions, which are plain data outside the workflow sandbox too. */
const SAGAS = ['workflows/order-saga.ts', 'workflows/refund-saga.ts'];

/**
 * What each folder of `src` may import besides itself and `util`. It applies to types too.
 * The app uses only the library's entry points. The library itself uses none, so sharing a name does not publish it.
 */
export const LAYERS: Readonly<Record<string, readonly string[]>> = {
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
  money: ['saga', 'domain', 'platform', 'activities/index.ts', ...SAGAS, 'orders'],
  webhooks: ['saga', 'domain', 'platform', 'workflows/deliver-webhook.ts', 'orders'],
  api: ['saga', 'domain', 'platform', ...SAGAS, 'orders', 'money', 'webhooks'],
  worker: [
    'saga',
    'domain',
    'platform',
    'pacing',
    'activities',
    ...SAGAS,
    'orders',
    'money',
    'webhooks',
  ],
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

const ACCOUNT = 'src/domain/account';
const ACCOUNT_INDEX = `${ACCOUNT}/index.ts`;
const MONEY_WORDS = 'src/domain/money-words';

const EXAMPLE_PROJECTS = [
  'examples/domain-sale',
  'examples/storefront',
  'examples/subscription',
  'examples/trip',
];

export const layers: Rule = {
  create(context) {
    const fromRoot = (path: string): string => relative(context.cwd, path).replaceAll(sep, '/');
    const check = (node: ESTree.Node): void => {
      const source = 'source' in node ? node.source : undefined;
      if (source?.type !== 'Literal' || !String(source.value).startsWith('.')) return;
      const imported = join(dirname(context.filename), String(source.value));
      const message = violationOf(fromRoot(context.filename), fromRoot(imported));
      if (message !== undefined) context.report({ node: source, message });
    };
    return {
      ImportDeclaration: check,
      ImportExpression: check,
      ExportAllDeclaration: check,
      ExportNamedDeclaration: check,
      TSImportType: check,
    };
  },
};

/** Why a file may not import another. Both paths begin at the root of the checkout. */
function violationOf(file: string, imported: string): string | undefined {
  if (!isIn(imported, 'src')) return undefined;
  if (EXAMPLE_PROJECTS.some((folder) => isIn(file, folder))) return 'Import the package instead.';
  if (isIn(file, 'src/saga') && PUBLISHED.some((entry) => imported === `src/${entry}`)) {
    return "An entry point is for the package's users. Import the file that defines the name.";
  }
  if (
    isIn(file, 'src') &&
    !isIn(file, ACCOUNT) &&
    isIn(imported, ACCOUNT) &&
    imported !== ACCOUNT_INDEX
  )
    return `Import the rules of money from ${ACCOUNT_INDEX}.`;
  if (isIn(file, 'src/domain') && !isIn(file, MONEY_WORDS) && isIn(imported, MONEY_WORDS))
    return `No rule may depend on a sentence of ${MONEY_WORDS}.`;
  const [folder, allowed] = Object.entries(LAYERS).find(([one]) => isIn(file, `src/${one}`)) ?? [];
  if (folder === undefined || allowed === undefined) return undefined;
  if (placesOf(folder, allowed).some((place) => isIn(imported, `src/${place}`))) return undefined;
  return `src/${folder} may import only: ${allowed.join(', ') || 'itself'}. The app may use only the library's entry points. See LAYERS in scripts/lint/layers.ts.`;
}

/** The files and folders that a folder may import. For the app, a folder of `saga` stands for its entry points. */
const placesOf = (folder: string, allowed: readonly string[]): string[] =>
  [folder, 'util', ...allowed].flatMap((name) =>
    !isIn(folder, 'saga') && isIn(name, 'saga')
      ? FOR_THE_APP.filter((file) => isIn(file, name))
      : name,
  );

const isIn = (path: string, place: string): boolean => `${path}/`.startsWith(`${place}/`);
