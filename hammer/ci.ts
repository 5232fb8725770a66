import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { stopWithWrappers } from './cleanup.js';

/**
 * `npm run hammer:ci`: runs one fixed seed and one derived from the commit, so that every commit
 * gets a new fault plan. The second run uses local steps, the third the Stripe adapter, and the fourth a shop's own steps.
 * The last line is "N passed, N failed".
 */
const FIXED_SEED = 'fixed';

/** The hammer's exit code for a run with too little coverage to prove anything. */
const INVALID = 3;

/** The exit code for a run that could not start or finish. It does not mean a broken invariant. */
const NOT_RUN = 2;

/** In a one-minute run, a fault sometimes hits no order. Another plan then gets a chance. */
const MAX_PLANS = 3;

interface Mode {
  readonly steps: 'regular' | 'local';
  readonly provider: 'demo' | 'stripe';
  readonly more?: readonly string[];
}

/** A run on Stripe places fewer orders per minute, and must cover more cases. */
const MINUTES = { demo: '1', stripe: '3' };

const script = fileURLToPath(new URL('./run.ts', import.meta.url));
const stopped = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort());
stopWithWrappers();
let passed = 0;
let failed = 0;
for (const [seed, mode] of [
  [FIXED_SEED, { steps: 'regular', provider: 'demo' }],
  [drawnSeed(), { steps: 'local', provider: 'demo' }],
  [drawnSeed(), { steps: 'regular', provider: 'stripe' }],
  [
    drawnSeed(),
    {
      steps: 'regular',
      provider: 'demo',
      more: ['--shop-steps', '--rate', '1.5', '--orders', '620'],
    },
  ],
] as const) {
  if ((await runValid(seed, mode)) === 0) passed += 1;
  else failed += 1;
}
process.stdout.write(`${passed} passed, ${failed} failed\n`);
process.exit(failed === 0 ? 0 : 1);

/** Retries an inconclusive run with another plan. Never retries a broken invariant. */
async function runValid(seed: string, mode: Mode): Promise<number | null> {
  let exit: number | null = INVALID;
  const proves = (): boolean => exit !== INVALID && exit !== NOT_RUN;
  for (let plan = 1; plan <= MAX_PLANS && !proves() && !stopped.signal.aborted; plan += 1) {
    exit = await run(plan === 1 ? seed : `${seed}-${plan}`, mode);
  }
  return exit;
}

/**
 * Uses the commit hash, so that a rerun repeats the plan. The seed is random without git, and with `TEST_SEED=random`,
 * which the weekly workflow sets.
 */
function drawnSeed(): string {
  const random = randomBytes(5).toString('hex');
  if (process.env['TEST_SEED'] === 'random') return random;
  try {
    return execFileSync('git', ['rev-parse', '--short=10', 'HEAD'], { encoding: 'utf8' }).trim();
  } catch {
    return random;
  }
}

function run(seed: string, { steps, provider, more = [] }: Mode): Promise<number | null> {
  const args = ['--import=tsx', script, '--seed', seed];
  args.push('--provider', provider, '--minutes', MINUTES[provider], ...more);
  const hammer = spawn(process.execPath, args, {
    env: { ...process.env, STEP_EXECUTION: steps },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  stopped.signal.addEventListener('abort', () => hammer.kill('SIGTERM'), { once: true });
  return new Promise((resolve) => hammer.once('exit', resolve));
}
