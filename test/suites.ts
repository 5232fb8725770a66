import { readdirSync } from 'node:fs';

/**
 * Which test file runs when; docs/testing.md explains the tiers. An entry is a file without `.test.ts`, or a folder.
 * A file belongs to its most specific entry, and to `quick` if it has none. Entries run in this order.
 */
const SUITES = {
  quick: [''],

  integration: [
    // No stack, but they wait for a real timeout, start processes, put load on the API, or may need Java.
    'workflows/time-skipping-server',
    'workflows/paused-worker',
    'workflows/missing-key',
    'api/outages',
    'api/overload',
    'api/order-events',
    'store/outcome-feed',
    'postgres/pool',
    'postgres/transaction',
    'tracing/loaded',
    'embedded/temporal-cli',
    'cli/processes',
    'examples/',
    'saga/test-kit',
    'webhooks/delivery',
    'stripe/',
    'compatibility/library',
    // Grouped by stack, because each change of stack is a restart. The shared one:
    'compatibility/releases',
    'compatibility/released-cli',
    'promises/',
    'cli/explain',
    'cli/orders',
    'cli/refunds',
    'cli/stock',
    'measures/dashboard',
    'desk/smoke',
    'webhooks/end-to-end',
    'readme',
    // The impatient one:
    'promises/cancel-and-operator',
    'promises/watched-orders',
    'promises/interrupted/',
    // Their own:
    'promises/interrupted/killed-processes',
    'stripe/stack',
    'upgrade/data-folder',
    'packages/',
  ],

  // Slow, dependent on timing, or in need of root or of more programs.
  extended: [
    'conformance/',
    'embedded/launcher',
    'embedded/launcher-accounts',
    'embedded/temporal-database',
    'cli/stripe',
    'stripe/stripe-check',
    'demo/',
    'measures/',
    'cli/handbook',
    'cluster/container-scripts',
    'promises/crowd',
    'promises/managed-servers',
    'desk/desk',
    'desk/behind-proxy',
    'promises/interrupted/long-outage',
    'promises/interrupted/lost-answers',
    'promises/interrupted/races',
    'promises/traces',
    'upgrade/library',
    'upgrade/rolling',
    'packages/app-from-git',
  ],

  faults: ['faults/'],
  tutorial: ['tutorial/'],
} satisfies Record<string, readonly string[]>;

const SUFFIX = '.test.ts';

/** The files of a suite, from the root of the repository. @throws Error for an unknown suite or a stale entry. */
export function filesOf(suite: string): string[] {
  const entries = new Map(Object.entries(SUITES)).get(suite);
  if (entries === undefined) {
    throw new Error(`"${suite}" is not a suite. Use one of: ${Object.keys(SUITES).join(', ')}.`);
  }
  const all = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(SUFFIX))
    .sort();
  return entries.flatMap((entry) => {
    const files = all.filter((file) => entryOf(file) === entry);
    if (files.length === 0) throw new Error(`"${entry}" in test/suites.ts matches no test file.`);
    return files.map((file) => `test/${file}`);
  });
}

function entryOf(file: string): string {
  const matching = Object.values(SUITES)
    .flat()
    .filter((entry) => (entry.endsWith('/') ? file.startsWith(entry) : file === entry + SUFFIX));
  return matching.sort((a, b) => b.length - a.length)[0] ?? '';
}
