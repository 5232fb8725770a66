/** The systems of `npm run bench`, and the phases that each of them runs. */
import type { Phase } from '../phase.js';
import { startOurs, startOursOnPostgres } from './ours.js';
import { startBare, startDbos, startRestate, startSamples } from './peers.js';
import type { StartSystem } from './system.js';

/** In the order in which they run: systems that a ratio compares are close in time. */
export const SYSTEM_NAMES = [
  'bare',
  'ours',
  'baseline',
  'ours-local',
  'bare-local',
  'dbos',
  'restate',
  'samples',
  'ours-postgres',
  'ours-postgres-local',
] as const;
export type SystemName = (typeof SYSTEM_NAMES)[number];

export const DELAYS_MS = [0, 400, 1_500] as const;
export const FEW = 4;
export const MANY = 100;

export const orders = (delayMs: number, inFlight: number): Phase => ({
  scenario: 'order',
  delayMs,
  inFlight,
});

export const SIZING = orders(400, MANY);
export const REPLAYS: Phase = { scenario: 'replay', delayMs: 0, inFlight: 50 };
export const QUICK: readonly Phase[] = [SIZING, orders(1_500, FEW), REPLAYS];

/** The heavy phases come first, which continues the warm-up. */
const ORDERS: readonly Phase[] = [
  SIZING,
  orders(1_500, MANY),
  orders(0, MANY),
  ...DELAYS_MS.map((delayMs) => orders(delayMs, FEW)),
];

export interface Contender {
  readonly start: StartSystem;
  readonly phases: readonly Phase[];
  /** False if it supports neither replays nor rejections. */
  readonly keepsContract: boolean;
  /** More than one if the first phase must already measure optimized code. */
  readonly warmUps?: number;
}

const REGULAR = { STEP_EXECUTION: 'regular' };
const LOCAL = { STEP_EXECUTION: 'local' };
/** As docker-compose.yml deploys them. */
const SPLIT = { SPLIT_ROLES: 'on' };

/** @param baseline the folder of a built checkout. */
export function contenders(
  baseline: string | undefined,
): Readonly<Record<SystemName, Contender | undefined>> {
  const contender = (start: StartSystem, phases = ORDERS): Contender => ({
    start,
    phases,
    keepsContract: true,
  });
  const bare = (start: StartSystem): Contender => ({ ...contender(start), keepsContract: false });
  const sizing = (mode: typeof REGULAR): Contender => ({
    ...contender((context) => startOursOnPostgres(context, { ...SPLIT, ...mode }), [SIZING]),
    warmUps: 3,
  });
  const withReplays = [...ORDERS, REPLAYS];
  return {
    ours: contender((context) => startOurs(context, REGULAR), withReplays),
    'ours-local': contender((context) => startOurs(context, LOCAL), withReplays),
    baseline:
      baseline === undefined
        ? undefined
        : contender((context) => startOurs(context, {}, baseline), withReplays),
    bare: bare((context) => startBare(context, 'regular')),
    'bare-local': bare((context) => startBare(context, 'local')),
    samples: contender(startSamples),
    dbos: contender(startDbos),
    restate: contender(startRestate),
    'ours-postgres': sizing(REGULAR),
    'ours-postgres-local': sizing(LOCAL),
  };
}
