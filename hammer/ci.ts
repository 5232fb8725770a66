import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';

/**
 * `npm run hammer:ci`: one seed that is always the same and one drawn from the commit, so that every commit meets
 * faults that none before it has met. The second run uses local steps. Closes with "N passed, N failed" on a line of its own.
 */
const FIXED_SEED = 'fixed';

/** What the hammer exits with when too little was seen to prove anything. */
const INVALID = 3;

/** And when it could not run at all: a server that did not start in time is no broken invariant either. */
const NOT_RUN = 2;

/** Three plans: a fault of a minute's run misses every order now and then, and then another plan must show it. */
const MAX_PLANS = 3;

const script = fileURLToPath(new URL('./run.ts', import.meta.url));
const stopped = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => stopped.abort());
let passed = 0;
let failed = 0;
for (const [seed, steps] of [
  [FIXED_SEED, 'regular'],
  [drawnSeed(), 'local'],
] as const) {
  if ((await runValid(seed, steps)) === 0) passed += 1;
  else failed += 1;
}
process.stdout.write(`${passed} passed, ${failed} failed\n`);
process.exit(failed === 0 ? 0 : 1);

/** A broken invariant is never tried again; a run that proves nothing is followed by one with another plan. */
async function runValid(seed: string, steps: string): Promise<number | null> {
  let exit: number | null = INVALID;
  const proves = (): boolean => exit !== INVALID && exit !== NOT_RUN;
  for (let plan = 1; plan <= MAX_PLANS && !proves() && !stopped.signal.aborted; plan += 1) {
    exit = await run(plan === 1 ? seed : `${seed}-${plan}`, steps);
  }
  return exit;
}

/** From the commit, so that a second run of it repeats the plan; by chance where there is no git. */
function drawnSeed(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short=10', 'HEAD'], { encoding: 'utf8' }).trim();
  } catch {
    return randomBytes(5).toString('hex');
  }
}

function run(seed: string, steps: string): Promise<number | null> {
  const args = ['--import=tsx', script, '--seed', seed, '--minutes', '1'];
  const hammer = spawn(process.execPath, args, {
    env: { ...process.env, STEP_EXECUTION: steps },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  stopped.signal.addEventListener('abort', () => hammer.kill('SIGTERM'), { once: true });
  return new Promise((resolve) => hammer.once('exit', resolve));
}
