import { readdirSync } from 'node:fs';
import { isScratchFile } from '../bin/checkout.js';

/** Its restores lock whole tables. On a busy machine, that starves the sagas that it waits for. */
const NEEDS_QUIET = 'e2e/interrupted/stuck-sagas.random';

/**
 * Which test file runs when; README.md, beside this file, explains the tiers. An entry is a file without `.test.ts`, or a folder.
 * A file belongs to its most specific entry, and to the entry '' if it has none.
 *
 * A suite is a list of groups, with the slowest and the least CPU-bound first. Groups run side by side, each in one process with its own servers.
 * Within a group, entries run in order.
 */
const SUITES = {
  // It must pass wherever `npm start` runs, so it needs no git, no openssl and nothing that only Linux has.
  quick: [
    ['workflows/'],
    ['api/', 'orders/', 'webhooks/', 'e2e/smoke', 'workflows/waits'],
    ['saga/', '', 'domain/account.property', 'domain/order-money.property', 'workflows/replay'],
  ],

  integration: [
    // These share the stack with short timeouts. The last one replaces it halfway.
    [
      'e2e/cancel-and-operator',
      'e2e/watched-orders',
      'e2e/interrupted/',
      'e2e/interrupted/killed-processes',
    ],
    // No stack, but they wait for a real timeout, start processes, or put load on the API.
    [
      'worker/paused-worker',
      'worker/startup',
      'workflows/missing-key',
      'api/outages',
      'api/overload',
      'api/order-events',
      'saga/outcome-feed',
      'cli/doctor-logins',
      'cli/doctor-timeouts',
      'platform/postgres/autovacuum',
      'platform/postgres/pool',
      'platform/postgres/transaction',
      'platform/tracing/loaded',
      'launcher/temporal-cli',
      'e2e/examples/',
      'webhooks/delivery',
      'services/stripe/',
    ],
    // Each of these starts its own stack.
    [
      'services/stripe/stack',
      'launcher/payment-notices',
      'orders/stripe-mirror',
      'cli/outage',
      'e2e/openapi-examples',
      'e2e/own-payment-service',
      'e2e/pause',
      'e2e/refund-events',
      'e2e/shop-steps',
      'e2e/upgrade/data-folder',
      'e2e/upgrade/stripe-states',
    ],
    // These share the packed library and client.
    ['e2e/compatibility/library', 'e2e/packages/'],
    // These mostly wait.
    ['saga/backlog'],
    ['saga/pivot', 'saga/pivot-contract'],
    ['e2e/waiting-orders'],
    ['e2e/interrupted/stuck-sagas.model'],
    ['e2e/stopped-workflow'],
    ['e2e/stories/'],
    ['e2e/upgrade/rolling'],
    // These may rebuild `dist`, so they must not overlap each other.
    ['cli/processes', 'cli/streams', 'e2e/packages/app'],
    // These share the stack of `npm start`.
    [
      'e2e/compatibility/release',
      'e2e/',
      'cli/explain',
      'cli/orders',
      'cli/refunds',
      'cli/stock',
      'e2e/monitoring/dashboard',
      'console/smoke',
      'console/translated',
      'webhooks/end-to-end',
      'e2e/readme',
    ],
    // The slower tests of the API.
    [
      'api/checkout',
      'api/clients',
      'api/codec',
      'api/console',
      'api/everyday-requests',
      'api/get-order',
      'api/holds-and-refunds',
      'api/list-orders',
      'api/openapi',
      'api/order-details',
      'api/pause',
      'api/public-url',
      'api/pulled-changes',
      'api/rate-limits',
      'api/redaction',
      'api/request-log',
      'api/server',
      'api/shared-namespace',
      'api/staff-tokens',
      'orders/periods',
      'orders/search',
      'orders/tenants',
      'webhooks/dispatcher',
      'webhooks/routes',
    ],
    // The slower tests of the library.
    [
      'saga/batched-read',
      'saga/changes/',
      'saga/commit',
      'saga/hosts',
      'saga/idempotency/enter.model',
      'saga/independent-compensations',
      'saga/library',
      'saga/lost-results',
      'saga/neighbours',
      'saga/one-export',
      'saga/operator-handler',
      'saga/reconcile',
      'saga/replay',
      'saga/steps',
      'saga/stuck-calls',
      'saga/stuck-calls-restored',
      'saga/vendor-outage',
      'saga/wait-checks',
      'saga/waits',
      'workflows/head-starts',
      'workflows/pending-refunds',
      'workflows/shop-steps',
    ],
    // Other slow tests, and those that need Linux, git, ps or openssl.
    [
      'cli/audit/audit',
      'cli/audit/movements',
      'cli/clients/run-command',
      'cli/stock-files',
      'e2e/compatibility/rules',
      'e2e/upgrade/schemas',
      'launcher/orphans',
      'launcher/postgres-lock',
      'launcher/real-payments',
      'platform/dead-connections',
      'platform/handshake',
      'platform/http/connections',
      'platform/http/serve',
      'platform/logger',
      'platform/node-version',
      'platform/postgres/migrate',
      'platform/postgres/shared-database',
      'platform/postgres/table-rights',
      'platform/postgres/tls',
      'platform/postgres/older-processes',
      'platform/postgres/url-files',
      'platform/standard-output',
      'platform/temporal/cloud',
      'repo/docs/tutorial-files',
      'repo/image-files',
      'repo/lint-rules',
      'repo/module-state',
      'repo/unhandled-rejections',
      'services/faults',
      'services/live-data',
      'services/server',
      'services/service-app',
      'webhooks/public-receiver',
    ],
  ],

  // What does not fit into CI's twenty minutes. It has no judge of a mutant.
  release: [
    // CI runs the first two for the last release only.
    ['e2e/upgrade/data-folder'],
    ['e2e/upgrade/stripe-states', 'e2e/upgrade/library', 'e2e/upgrade/webhook-queue'],
    ['e2e/rate-limits', 'e2e/hosted-postgres', 'e2e/go-live', 'e2e/rotated-password'],
    [
      'e2e/packages/trip',
      'e2e/packages/domain-sale',
      'e2e/packages/jest',
      'saga/test-kit',
      'saga/test-kit-irreversible',
      'workflows/time-skipping-server',
      'workflows/traced-replay',
      'repo/checkout',
    ],
    ['e2e/restores', 'saga/pivot.random'],
    // These run many more stories than in `quick`.
    ['domain/account.property', 'domain/order-money.property'],
    [NEEDS_QUIET],
  ],

  // Slow, dependent on timing, or in need of root or of more programs.
  extended: [
    [
      'cli/conformance/',
      'launcher/launcher',
      'launcher/launcher-accounts',
      'launcher/temporal-database',
      'cli/stripe',
      'cli/stripe-check',
      'cli/demo/',
      'e2e/monitoring/',
      'cli/handbook',
      'e2e/cluster/container-scripts',
      'e2e/crowd',
      'e2e/partial-limits',
      'pacing/whole-grid',
      'client/behind-proxy',
      'e2e/managed-servers',
      'console/account',
      'console/console',
      'console/dialogs',
      'console/money',
      'console/pause',
      'console/playground',
      'console/queue',
      'console/reference',
      'console/search',
      'console/sign-in',
      'console/slips',
      'console/reviews',
      'console/support-work',
      'console/behind-proxy',
      'e2e/storefront/',
      'e2e/interrupted/long-outage',
      'e2e/interrupted/races',
      'e2e/traces',
      'saga/test-kit-features',
      'e2e/packages/app-from-git',
      'e2e/packages/other-projects',
      'e2e/packages/prisma',
      'repo/interrupted-tests',
      'spin/',
    ],
  ],

  faults: [['faults/']],
  tutorial: [['e2e/tutorial/']],
  deploy: [['deploy/']],
  containers: [['containers/']],
} satisfies Record<string, readonly (readonly string[])[]>;

/** Suites of one group, whose files match a pattern. Such a file is also in a suite above, or does not end in `.test.ts`. */
const SELECTIONS = new Map([
  ['interrupted', /^(?:e2e\/interrupted|cli\/demo|launcher)\/[^/]+\.test\.ts$/],
  ['schema', /^e2e\/schema\/(?:live-stack|java-client)\.ts$/],
  ['stripe', /^services\/stripe\/stand-ins\/[^/]+\.check\.ts$/],
]);

export const SUITE_NAMES = [...Object.keys(SUITES), ...SELECTIONS.keys()];

const SUFFIX = '.test.ts';

/** The files of each group of a suite, from the root of the repository. @throws Error for an unknown suite or a stale entry. */
export function groupsOf(suite: string): string[][] {
  const found = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' })
    .filter((file) => !isScratchFile(file))
    .sort();
  const pattern = SELECTIONS.get(suite);
  if (pattern) return [found.filter((file) => pattern.test(file)).map((file) => `test/${file}`)];
  const groups = new Map(Object.entries(SUITES)).get(suite);
  if (groups === undefined) throw new Error(`"${suite}" is not a suite.`);
  const all = found.filter((file) => file.endsWith(SUFFIX));
  const filesOf = (entry: string): string[] => {
    const files = all.filter((file) => entryOf(file) === entry);
    if (files.length === 0) throw new Error(`"${entry}" in test/suites.ts matches no test file.`);
    return files.map((file) => `test/${file}`);
  };
  return groups.map((entries) => entries.flatMap(filesOf));
}

/** Whether a group runs after the others. */
export const runsAlone = (files: readonly string[]): boolean =>
  files.includes(`test/${NEEDS_QUIET}${SUFFIX}`);

function entryOf(file: string): string {
  const matching = Object.values(SUITES)
    .flat(2)
    .filter((entry) => (entry.endsWith('/') ? file.startsWith(entry) : file === entry + SUFFIX));
  return matching.sort((a, b) => b.length - a.length)[0] ?? '';
}
