import type { Phase } from '../phase.js';
import { figure, perRound } from '../results.js';
import type { Row } from '../results.js';
import { DELAYS_MS, FEW, MANY, orders } from '../systems/catalog.js';
import type { SystemName } from '../systems/catalog.js';
import { number, table } from './markdown.js';

interface Mode {
  readonly ours: SystemName;
  readonly bare: SystemName;
}

/** Calculates from the rows of one round. */
type Ratio = (round: readonly Row[], mode: Mode) => number;

const MODES: readonly Mode[] = [
  { ours: 'ours', bare: 'bare' },
  { ours: 'ours-local', bare: 'bare-local' },
];

const rate = (round: readonly Row[], system: SystemName, phase: Phase): number =>
  figure(round, system, phase, (row) => row.perSecond);

/** NaN unless both peers were measured: the missing one may be the better. */
const overBetterPeer =
  (delayMs: number): Ratio =>
  (round, { ours }) => {
    const p50 = (system: SystemName): number =>
      figure(round, system, orders(delayMs, FEW), (row) => row.p50Ms);
    return p50(ours) / Math.min(p50('dbos'), p50('restate'));
  };

const overBare =
  (phase: Phase): Ratio =>
  (round, { ours, bare }) =>
    rate(round, ours, phase) / rate(round, bare, phase);

export function ratiosTable(rows: readonly Row[]): string {
  const lines = (name: string, ratioAt: (delayMs: number) => Ratio): string[][] =>
    DELAYS_MS.map((delayMs) => [
      name,
      `${number(delayMs)} ms`,
      ...MODES.map((mode) => perRound(rows, (round) => ratioAt(delayMs)(round, mode))).map(
        (value) => (Number.isFinite(value) ? value.toFixed(2) : '–'),
      ),
    ]);
  return [
    'These ratios compare Order Saga with the other systems of the same run:',
    table(
      ['Ratio', 'Payment delay', 'regular', 'local'],
      [
        ...lines(`p50 ÷ the better of DBOS and Restate, ${FEW} in flight`, overBetterPeer),
        ...lines('Orders/s ÷ bare workflow', (delayMs) => overBare(orders(delayMs, MANY))),
      ],
    ),
  ].join('\n\n');
}
