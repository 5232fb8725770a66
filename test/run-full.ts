/** `npm run test:full`: runs every check and suite in turn, on a random seed unless TEST_SEED is set. */
import { join } from 'node:path';
import { concurrently } from 'concurrently';
import { cleanUpAtExit, temporaryFolder } from './support/cleanup.js';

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

cleanUpAtExit('runner');
const folder = temporaryFolder('full');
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
