import type { Phase } from '../phase.ts';
import { figure, perRound } from '../results.ts';
import type { Results, Row } from '../results.ts';
import {
  CONTENDERS,
  DELAYS_MS,
  FEW,
  MANY,
  orders,
  REPLAYS,
  shop,
  soldOut,
} from '../systems/catalog.ts';
import type { SystemName } from '../systems/catalog.ts';
import { number, paragraph, table } from './markdown.ts';
import { provenance } from './provenance.ts';

/** The rows of the tables, and their names. */
const OURS: readonly (readonly [SystemName, string])[] = [
  ['ours', '**regular**'],
  ['ours-local', '**local**'],
];
const SHOWN: typeof OURS = [
  ...OURS,
  ['bare', 'bare regular'],
  ['bare-local', 'bare local'],
  ['samples', 'samples'],
  ['dbos', 'DBOS'],
  ['restate', 'Restate'],
];

const COSTS = orders(1_500, MANY);
const COST_NAMES = ['calls', 'actions', 'cpuMs', 'writtenKb'] as const;

export function resultsSection(results: Results): string {
  const { rows } = results;
  const accepted = rows.reduce((sum, row) => sum + row.accepted, 0);
  return [
    provenance(results),
    ...(accepted > 0 ? [`The first response to ${number(accepted)} of the orders was a 202.`] : []),
    'Latency is p50/p99 in ms, by payment delay and orders in flight:',
    latencyTable(rows),
    paragraph(
      `Throughput is by payment delay, with ${MANY} orders or ${REPLAYS.inFlight} replays in flight.`,
      `Downstream calls, Temporal actions, CPU and disk writes are per order at ${number(COSTS.delayMs)} ms.`,
      'Writes include logs and overwritten pages, so see [Sizing](../docs/performance.md#sizing) for what stays on disk. Memory is the peak:',
    ),
    costTable(rows),
    paragraph(
      `The shop has a webhook endpoint, 3-D Secure on a tenth of its orders and a ${shop(FEW).delayMs} ms payment.`,
      `Latency is with ${FEW} in flight, and the rest with ${MANY}:`,
    ),
    shopTable(rows),
    paragraph(
      'In a sale that is sold out, each order is charged, rejected and refunded. The services respond at once.',
      `The time from the charge to its refund is p50/p99 in ms, and the rest is with ${MANY} in flight:`,
    ),
    soldOutTable(rows),
  ].join('\n\n');
}

/** The most that a system held after any phase of orders. */
function peakMemoryMb(rows: readonly Row[], system: SystemName): number {
  const own = rows.filter((row) => row.system === system && row.scenario === 'order');
  return perRound(own, (round) => Math.max(...round.map(({ memoryMb }) => memoryMb)));
}

function latency(rows: readonly Row[], system: SystemName, phase: Phase): string {
  return percentiles(
    figure(rows, system, phase, (row) => row.p50Ms),
    figure(rows, system, phase, (row) => row.p99Ms),
  );
}

function percentiles(p50Ms: number, p99Ms: number): string {
  const [p50, p99] = [number(Math.round(p50Ms)), number(Math.round(p99Ms))];
  return p50 === '–' ? p50 : `${p50}/${p99}`;
}

function shopTable(rows: readonly Row[]): string {
  return table(
    ['Shop', 'p50/p99 ms', 'Orders/s', 'Calls', 'Actions', 'CPU ms', 'Written kB'],
    OURS.map(([system, name]) => [
      name,
      latency(rows, system, shop(FEW)),
      ...(['perSecond', ...COST_NAMES] as const).map((cost) =>
        number(figure(rows, system, shop(MANY), (row) => row[cost])),
      ),
    ]),
  );
}

function soldOutTable(rows: readonly Row[]): string {
  const sellers = SHOWN.filter(([system]) =>
    CONTENDERS[system].phases.some(({ scenario }) => scenario === 'sold-out'),
  );
  const refundDelay = (system: SystemName, inFlight: number): string =>
    percentiles(
      figure(rows, system, soldOut(inFlight), (row) => row.refundMs?.p50),
      figure(rows, system, soldOut(inFlight), (row) => row.refundMs?.p99),
    );
  return table(
    [
      'Sold out',
      'Orders/s',
      'Calls',
      'Actions',
      'CPU ms',
      ...[FEW, MANY].map((inFlight) => `Charge to refund, ${inFlight} in flight`),
    ],
    sellers.map(([system, name]) => [
      name,
      ...(['perSecond', 'calls', 'actions', 'cpuMs'] as const).map((cost) =>
        number(figure(rows, system, soldOut(MANY), (row) => row[cost])),
      ),
      ...[FEW, MANY].map((inFlight) => refundDelay(system, inFlight)),
    ]),
  );
}

function latencyTable(rows: readonly Row[]): string {
  const phases = [FEW, MANY].flatMap((inFlight) =>
    DELAYS_MS.map((delayMs) => orders(delayMs, inFlight)),
  );
  return table(
    ['System', ...phases.map(({ delayMs, inFlight }) => `${number(delayMs)} ms, ${inFlight}`)],
    SHOWN.map(([system, name]) => [name, ...phases.map((phase) => latency(rows, system, phase))]),
  );
}

function costTable(rows: readonly Row[]): string {
  const cells = (system: SystemName): number[] => [
    ...DELAYS_MS.map((delayMs) =>
      figure(rows, system, orders(delayMs, MANY), (row) => row.perSecond),
    ),
    figure(rows, system, REPLAYS, (row) => row.perSecond),
    ...COST_NAMES.map((name) => figure(rows, system, COSTS, (row) => row[name])),
    peakMemoryMb(rows, system),
  ];
  return table(
    [
      'System',
      ...DELAYS_MS.map((delayMs) => `Orders/s at ${number(delayMs)} ms`),
      'Replays/s',
      'Calls',
      'Actions',
      'CPU ms',
      'Written kB',
      'Memory MB',
    ],
    SHOWN.map(([system, name]) => [name, ...cells(system).map(number)]),
  );
}
