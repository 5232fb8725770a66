/** `npm run bench -- [NAME] [options]`: without a name, it compares Order Saga with its alternatives. */
import { execFileSync } from 'node:child_process';

const BENCHMARKS = new Map([
  ['audit', './audit.js'],
  ['growth', './growth/run.js'],
  ['pair', './pair.js'],
  ['pending', './pending.js'],
  ['refunds', './refunds.js'],
  ['scale', './scale.js'],
  ['soak', './soak.js'],
  ['stock-import', './stock-import.js'],
  ['timeline', './timeline.js'],
]);

const name = process.argv[2] ?? '';
const benchmark = BENCHMARKS.get(name);
if (benchmark !== undefined) {
  // The benchmark reads its own options.
  process.argv.splice(2, 1);
  execFileSync('npm', ['run', '--silent', 'build'], { stdio: 'inherit' });
} else if (/^[^-]/.test(name)) {
  console.error(`"${name}" is not a benchmark. Use one of: ${[...BENCHMARKS.keys()].join(', ')}.`);
  process.exit(2);
}
await import(benchmark ?? './run.js');
