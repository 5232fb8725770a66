/** Order Saga's figures, divided by those of another system in the same round. */
import type { Phase } from '../phase.ts';
import { figure, perRound } from '../results.ts';
import type { Results, Row } from '../results.ts';
import { FEW, MANY, orders, soldOut } from '../systems/catalog.ts';
import type { SystemName } from '../systems/catalog.ts';
import { paragraph, table } from './markdown.ts';
import { provenance } from './provenance.ts';

const PAIRS: readonly (readonly [title: string, ours: SystemName, theirs: SystemName])[] = [
  ['regular ÷ bare regular', 'ours', 'bare'],
  ['local ÷ bare local', 'ours-local', 'bare-local'],
  ['regular ÷ DBOS', 'ours', 'dbos'],
  ['regular ÷ Restate', 'ours', 'restate'],
];

const MEASURES: readonly (readonly [title: string, Phase, 'p50Ms' | 'perSecond' | 'cpuMs'])[] = [
  [`Median latency at 0 ms, ${FEW}`, orders(0, FEW), 'p50Ms'],
  [`Median latency at 1,500 ms, ${FEW}`, orders(1_500, FEW), 'p50Ms'],
  [`Median latency at 1,500 ms, ${MANY}`, orders(1_500, MANY), 'p50Ms'],
  [`Orders/s at 0 ms, ${MANY}`, orders(0, MANY), 'perSecond'],
  [`CPU per order at 0 ms, ${MANY}`, orders(0, MANY), 'cpuMs'],
  [`Sold-out orders/s at 0 ms, ${MANY}`, soldOut(MANY), 'perSecond'],
];

export const ratiosSection = (results: Results): string =>
  [
    provenance(results),
    paragraph(
      'Each ratio divides a figure of Order Saga by that of another system under the same load.',
      `"1,500 ms, ${FEW}" means a payment of 1,500 ms, with ${FEW} orders at a time:`,
    ),
    ratioTable(results.rows),
  ].join('\n\n');

export function ratioTable(rows: readonly Row[]): string {
  return table(
    ['Ratio', ...PAIRS.map(([title]) => title)],
    MEASURES.map(([title, phase, name]) => [
      title,
      ...PAIRS.map(([, ours, theirs]) => {
        const ratio = perRound(rows, (round) => {
          const of = (system: SystemName): number =>
            figure(round, system, phase, (row) => row[name]);
          return of(ours) / of(theirs);
        });
        return Number.isFinite(ratio) ? ratio.toFixed(2) : '–';
      }),
    ]),
  );
}
