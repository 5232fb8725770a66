/** `npm run bench -- --burst`: compares many orders at once with the same stack's steady rate. */
import { anOrder, drive, speedOf, WARM_UP } from '../load.ts';
import { settle } from '../phase.ts';
import { say, signal } from '../session.ts';
import { withSystem } from '../systems/system.ts';
import { LAYOUTS } from './layouts.ts';
import type { BurstStack, Layout } from './layouts.ts';
import { measureBurst } from './measure.ts';
import type { Burst } from './measure.ts';
import { countWork } from './work.ts';

/** As long as the reconciler's interval, so that it includes one round. */
const STEADY = { inFlight: 16, seconds: 20, next: anOrder, signal };

const CAPPED_SIZE = 150;

/** @param only comma-separated names. @throws Error for an unknown one. */
export function chooseLayouts(only: string | undefined): Layout[] {
  const known = Object.keys(LAYOUTS);
  const names = only?.split(',') ?? known;
  if (names.every((name): name is Layout => known.includes(name))) return names;
  throw new Error(`With --burst, --only takes ${known.join(', ')}.`);
}

export async function runBursts(
  layouts: readonly Layout[],
  sizes: readonly number[],
): Promise<void> {
  for (const layout of layouts) {
    say(layout);
    await withSystem(LAYOUTS[layout], { say, signal }, async (stack) => {
      if (layout === 'capped') await burstOf(stack, CAPPED_SIZE);
      else await compareWithSteady(stack, sizes);
    });
  }
}

/** The machine's speed drifts, so the steady rate is the mean of one before the burst and one after it. */
async function compareWithSteady(stack: BurstStack, sizes: readonly number[]): Promise<void> {
  await drive(stack, { ...WARM_UP, signal });
  let before = await steadyRate(stack);
  for (const size of sizes) {
    const burst = await burstOf(stack, size);
    const after = await steadyRate(stack);
    const idealSeconds = size / ((before + after) / 2);
    const share = (seconds: number): string => (seconds / idealSeconds).toFixed(2);
    say(`  T, the time for ${size} orders at the steady rate: ${idealSeconds.toFixed(0)} s`);
    say(`    T ÷ the time until all have ended: ${(idealSeconds / burst.endedSeconds).toFixed(2)}`);
    say(`    from charge to confirmation, p95 ÷ T: ${share(burst.chargeToConfirmationP95Seconds)}`);
    say(`    another tenant's order ÷ T: ${share(burst.otherTenantSeconds)}`);
    before = after;
  }
}

async function steadyRate(stack: BurstStack): Promise<number> {
  await settle(stack);
  const workPer = await countWork(stack);
  const load = await drive(stack, STEADY);
  const { perSecond } = speedOf(load);
  say(`  steady, ${STEADY.inFlight} in flight: ${perSecond.toFixed(1)} orders/s`);
  say(`    per order: ${await workPer(load.responses.length)}`);
  return perSecond;
}

async function burstOf(stack: BurstStack, size: number): Promise<Burst> {
  await settle(stack);
  const workPer = await countWork(stack);
  const burst = await measureBurst(stack, size);
  const inSeconds = (seconds: number): string => `${seconds.toFixed(1)} s`;
  say(
    `  ${size} at once: ${burst.confirmed} confirmed, ${burst.chargedAndCancelled} charged and then refunded`,
  );
  say(
    `    accepted after ${inSeconds(burst.acceptedSeconds)}, ended after ${inSeconds(burst.endedSeconds)}`,
  );
  say(`    from charge to confirmation, p95: ${inSeconds(burst.chargeToConfirmationP95Seconds)}`);
  say(`    another tenant's order: ${inSeconds(burst.otherTenantSeconds)}`);
  say(`    a worker's peak memory: ${burst.workerMb.toFixed(0)} MB`);
  say(`    per order: ${await workPer(size)}`);
  return burst;
}
