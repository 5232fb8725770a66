/** `npm test -- [SUITE] [options]`. README.md, beside this file, describes the suites. */
import { runInTurn } from './run-in-turn.ts';
import { runSuite } from './run-suite.ts';
import { SUITE_NAMES } from './suites.ts';

const args = process.argv.slice(2);
const [name = '', ...options] = /^[^-]/.test(args[0] ?? '') ? args : ['quick', ...args];

const suites = (...names: string[]): string[] => names.map((one) => `npm test -- ${one}`);

/** The suites that are more than a run of mocha. */
const PROGRAMS = new Map<string, () => Promise<unknown>>([
  ['cluster', () => import('./e2e/cluster/run.ts')],
  [
    'named',
    async () => (await import('./support/check-named-tests.ts')).checkNamedTests(options[0]),
  ],
  ['under-fault', () => runInTurn(suites('interrupted', 'faults'))],
  [
    'full',
    () =>
      runInTurn(
        [
          'npm run check',
          ...suites('quick', 'integration', 'release', 'extended', 'faults', 'tutorial'),
          ...suites('deploy', 'containers', 'stripe', 'schema', 'named'),
          'npm run hammer -- ci',
          'npm run hammer -- mutants',
          ...suites('cluster'),
        ],
        { TEST_SEED: process.env['TEST_SEED'] || 'random' },
      ),
  ],
]);

const names = [...SUITE_NAMES, ...PROGRAMS.keys()];
if (!names.includes(name)) {
  process.stderr.write(
    `"${name}" is not a suite. Use one of: ${names.join(', ')}. For one file, run: npx mocha FILE\n`,
  );
  process.exit(2);
}
await (PROGRAMS.get(name)?.() ?? runSuite(name, options));
