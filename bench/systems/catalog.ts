/** The systems of `npm run bench`, and the phases that each of them runs. */
import type { Phase } from '../phase.ts';
import { SHOP_DELAY_MS } from '../shop.ts';
import { startOurs, startOursOnPostgres } from './ours.ts';
import { startBare, startDbos, startRestate, startSamples } from './peers.ts';
import type { StartSystem } from './system.ts';

/** In the order in which they run: systems that a ratio compares are close in time. */
export const SYSTEM_NAMES = [
  'bare',
  'ours',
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

export const shop = (inFlight: number): Phase => ({
  scenario: 'shop',
  delayMs: SHOP_DELAY_MS,
  inFlight,
});

export const soldOut = (inFlight: number): Phase => ({
  scenario: 'sold-out',
  delayMs: 0,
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

/** The light phase comes first, and warms up the code that compensates. */
const WITH_SOLD_OUT: readonly Phase[] = [...ORDERS, soldOut(FEW), soldOut(MANY)];

export interface Contender {
  readonly start: StartSystem;
  readonly phases: readonly Phase[];
  /** False if it has no idempotency keys. */
  readonly keepsContract: boolean;
  /** More than one if the first phase must already measure optimized code. */
  readonly warmUps?: number;
}

const REGULAR = { STEP_EXECUTION: 'regular' };
const LOCAL = { STEP_EXECUTION: 'local' };
/** As docker-compose.yml deploys them. */
const SPLIT = { SPLIT_ROLES: 'on' };

const WITH_REPLAYS = [...WITH_SOLD_OUT, REPLAYS];
/** The peers would need their own code for webhooks and 3-D Secure. */
const WITH_SHOP = [...WITH_REPLAYS, shop(MANY), shop(FEW)];

const contender = (start: StartSystem, phases = ORDERS): Contender => ({
  start,
  phases,
  keepsContract: true,
});
const bare = (start: StartSystem): Contender => ({
  ...contender(start, WITH_SOLD_OUT),
  keepsContract: false,
});
const sizing = (mode: typeof REGULAR): Contender => ({
  ...contender((context) => startOursOnPostgres(context, { ...SPLIT, ...mode }), [SIZING]),
  warmUps: 3,
});

export const CONTENDERS: Readonly<Record<SystemName, Contender>> = {
  ours: contender((context) => startOurs(context, REGULAR), WITH_SHOP),
  'ours-local': contender((context) => startOurs(context, LOCAL), WITH_SHOP),
  bare: bare((context) => startBare(context, 'regular')),
  'bare-local': bare((context) => startBare(context, 'local')),
  samples: contender(startSamples),
  dbos: contender(startDbos, WITH_REPLAYS),
  restate: contender(startRestate, WITH_REPLAYS),
  'ours-postgres': sizing(REGULAR),
  'ours-postgres-local': sizing(LOCAL),
};
