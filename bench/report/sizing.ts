import { figure, perRound } from '../results.ts';
import type { Row } from '../results.ts';
import { MANY, orders, SIZING, soldOut } from '../systems/catalog.ts';
import type { SystemName } from '../systems/catalog.ts';
import { PARTS } from '../systems/system.ts';
import type { Part } from '../systems/system.ts';
import { number, paragraph, table } from './markdown.ts';

const RATES = [10, 100, 1_000];

/** The default limit of a Temporal Cloud namespace. */
const CLOUD_ACTIONS_PER_SECOND = 500;

/** What Stripe's default limit allows. */
const STRIPE_ORDERS_PER_SECOND = 25;

const PART_NAMES: Readonly<Record<Part, string>> = {
  temporal: 'Temporal server',
  postgres: 'Postgres',
  api: 'API',
  worker: 'Worker',
};

interface OrderCost {
  readonly cpuMs: (part: Part) => number;
  readonly writtenKb: number;
  readonly actions: number;
}

export function sizingSection(rows: readonly Row[]): string {
  const regular = costOf(rows, 'ours-postgres', 'ours');
  const local = costOf(rows, 'ours-postgres-local', 'ours-local');
  const both = (read: (cost: OrderCost) => number): string =>
    `${number(read(regular))}/${number(read(local))}`;
  const line = (name: string, perOrder: (cost: OrderCost) => number): string[] => [
    name,
    ...RATES.map((rate) => both((cost) => perOrder(cost) * rate)),
  ];
  return [
    table(
      ['Calculated, regular/local', ...RATES.map((rate) => `${number(rate)} orders/s`)],
      [
        ...PARTS.map((part) =>
          line(`${PART_NAMES[part]} cores`, ({ cpuMs }) => cpuMs(part) / 1_000),
        ),
        line('Disk writes, MB/s', ({ writtenKb }) => writtenKb / 1_024),
        line('Actions/s', ({ actions }) => actions),
      ],
    ),
    paragraph(...stripeLimit(regular), ...bottleneck(regular), ...cloudLimit(regular, local)),
    ...soldOutCost(rows),
  ].join('\n\n');
}

/** @param onDevServer gives the actions: they depend on the workflow, and the deployed server publishes no metrics. */
function costOf(rows: readonly Row[], onPostgres: SystemName, onDevServer: SystemName): OrderCost {
  return {
    cpuMs: (part) => figure(rows, onPostgres, SIZING, (row) => row.cpuMsByPart?.[part]),
    writtenKb: figure(rows, onPostgres, SIZING, (row) => row.writtenKb),
    actions: figure(rows, onDevServer, SIZING, (row) => row.actions),
  };
}

function stripeLimit({ cpuMs }: OrderCost): string[] {
  const cores =
    (PARTS.reduce((sum, part) => sum + cpuMs(part), 0) * STRIPE_ORDERS_PER_SECOND) / 1_000;
  if (Number.isNaN(cores)) return [];
  return [`**Regular mode takes about ${number(cores)} cores in all to reach Stripe's limit.**`];
}

function bottleneck({ cpuMs }: OrderCost): string[] {
  const [busiest] = PARTS.toSorted((one, other) => cpuMs(other) - cpuMs(one));
  if (busiest === undefined || Number.isNaN(cpuMs(busiest))) return [];
  return [
    `The first bottleneck is ${PART_NAMES[busiest].replace('Worker', 'worker')} CPU:`,
    `in regular mode, one core serves ${Math.floor(1_000 / cpuMs(busiest))} orders/s.`,
  ];
}

function soldOutCost(rows: readonly Row[]): string[] {
  const cpuRatio = (system: SystemName): number =>
    perRound(
      rows,
      (round) =>
        figure(round, system, soldOut(MANY), (row) => row.cpuMs) /
        figure(round, system, orders(0, MANY), (row) => row.cpuMs),
    );
  const [regular, local] = [cpuRatio('ours'), cpuRatio('ours-local')];
  if (Number.isNaN(regular + local)) return [];
  return [
    paragraph(
      `With an instant payment, **a sold-out order takes ${regular.toFixed(1)} times the CPU of a confirmed one**, or ${local.toFixed(1)} times in local mode.`,
      'Allow for that in a sale, where most orders may come too late.',
    ),
  ];
}

function cloudLimit(regular: OrderCost, local: OrderCost): string[] {
  if (Number.isNaN(regular.actions + local.actions)) return [];
  const rate = ({ actions }: OrderCost): number => Math.floor(CLOUD_ACTIONS_PER_SECOND / actions);
  return [
    `Temporal Cloud's default limit of ${CLOUD_ACTIONS_PER_SECOND} actions/s allows ${rate(regular)} orders/s,`,
    `or ${rate(local)} in local mode.`,
  ];
}
