/** `npm run test:full`: runs every check and suite in turn, on a random seed unless TEST_SEED is set. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { concurrently } from 'concurrently';

const SCRIPTS = [
  'check',
  'test',
  'test:integration',
  'test:extended',
  'test:faults',
  'test:tutorial',
  'test:deploy',
  'test:containers',
  'test:stripe',
  'test:schema',
  'test:named',
  'hammer:ci',
  'mutants',
  'test:cluster',
];

const folder = mkdtempSync(join(tmpdir(), 'order-saga-full-'));
const env = {
  TEST_SEED: process.env['TEST_SEED'] || 'random',
  TEST_RELEASES: 'all',
  TESTS_RAN_FILE: join(folder, 'ran.jsonl'),
};
const { result } = concurrently(
  SCRIPTS.map((script) => ({ command: `npm:${script}`, env })),
  { maxProcesses: 1, timings: true },
);
await result.catch(() => (process.exitCode = 1));
rmSync(folder, { recursive: true });
