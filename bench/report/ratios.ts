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
  const loaded = DELAYS_MS.map((delayMs) => orders(delayMs, MANY));
  const line = (name: string, ratios: readonly Ratio[]): string[] => [
    name,
    ...MODES.map((mode) =>
      ratios
        .map((ratio) => perRound(rows, (round) => ratio(round, mode)))
        .map((value) => (Number.isFinite(value) ? value.toFixed(2) : '–'))
        .join(', '),
    ),
  ];
  return [
    `Three ratios in a cell are for ${new Intl.ListFormat('en-GB').format(DELAYS_MS.map(number))} ms:`,
    table(
      ['Ratio', 'regular', 'local'],
      [
        line(
          `p50 ÷ the better of DBOS and Restate, ${FEW} in flight`,
          DELAYS_MS.map(overBetterPeer),
        ),
        line('Orders/s ÷ bare workflow', loaded.map(overBare)),
      ],
    ),
  ].join('\n\n');
}
