import type { Movement } from '../../domain/account/index.ts';
import { createMovementStore } from '../../orders/store/movement-store.ts';
import { createOrderPeriods } from '../../orders/store/order-periods.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { limitsOf, required } from '../../platform/config/config.ts';
import { commandPool } from '../../platform/postgres/pool.ts';
import type { Context } from '../command.ts';
import { findDeployment } from '../deployment.ts';
import { CommandFailure, EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { readFrom } from '../read-from.ts';
import { CALL_TIMEOUT_MS } from '../service-json.ts';
import { USES } from '../used-settings.ts';
import { openCsv } from './csv.ts';
import type { CsvColumns, CsvFile } from './csv.ts';
import { refundIdsOf } from './movement-refunds.ts';
import { createMovementTotals } from './movement-totals.ts';
import { PROGRESS_MS, scopeInWords, scopeOf } from './options.ts';
import type { AuditOptions } from './options.ts';
import { isoTimesIn } from './period.ts';

interface Row extends Movement {
  readonly order: OrderRow;
}

const NO_FEED =
  'No worker has read the changes of the payment service. So the file lacks disputes, and refunds that were made or have failed at the provider. "audit" without --movements finds them.';

const unreadable = ({ id }: OrderRow): string =>
  `Staff have captured a part of ${id} at the provider, so the file may lack its refunds. Look them up there.`;

/** `audit --movements`: writes the movements of a period. It reads only Postgres. */
export async function exportMovements(
  { env, terminal, interrupted }: Context,
  path: string,
  options: AuditOptions,
): Promise<ExitCode> {
  const { note } = terminal;
  const scope = scopeOf(options);
  const { config, stackFolder } = await findDeployment(env, USES.database);
  if (stackFolder !== undefined) note(`Using the stack on ${stackFolder}.`);
  const pool = commandPool('audit', required('DATABASE_URL', config.databaseUrl), {
    connectTimeoutMs: CALL_TIMEOUT_MS,
  });
  const limits = limitsOf(config);
  const store = createMovementStore(pool, limits);
  const totals = createMovementTotals(terminal, scope);
  let csv: CsvFile<Row> | undefined;
  let progress: NodeJS.Timeout | undefined;
  let read = 0;
  try {
    const count = await readFrom('Postgres', store.count(scope));
    csv = await openCsv('--movements', path, columnsIn(options.timeZone));
    note(`Exporting the movements ${scopeInWords(scope, options.timeZone)} …`);
    const { cursor } = await readFrom('Postgres', createOrderPeriods(pool, limits).feedPosition());
    if (cursor === null) note(NO_FEED);
    progress = setInterval(() => note(`${read} of ${count} orders read …`), PROGRESS_MS);
    const exporting = store.ofPeriod(scope, async (orders) => {
      if (interrupted.aborted) throw new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c.');
      const rows = orders.flatMap(({ order, movements }) =>
        movements.map((one) => ({ ...one, order })),
      );
      for (const row of rows) totals.add(row, row.order.input.currency);
      await csv?.write(rows);
      for (const { order, movements } of orders)
        if (order.partialCapture && movements.length > 0) note(unreadable(order));
      read += orders.length;
    });
    await readFrom('Postgres', exporting);
    await csv.close();
  } catch (error) {
    if (csv !== undefined) note(`${path} is incomplete.`);
    await csv?.close().catch(() => undefined);
    throw error;
  } finally {
    clearInterval(progress);
    await pool.end();
  }
  totals.print(path);
  return EXIT.done;
}

function columnsIn(timeZone: string | undefined): CsvColumns<Row> {
  const timeOf = isoTimesIn(timeZone);
  return {
    date: ({ at }) => timeOf(at),
    provider_date: ({ providerAt }) => providerAt && timeOf(providerAt),
    order_id: ({ order }) => order.id,
    reference: ({ order }) => order.reference,
    kind: ({ kind }) => kind,
    provider_id: ({ providerId }) => providerId,
    currency: ({ order }) => order.input.currency,
    amount: ({ amount }) => amount,
    refund_id: (row) => refundIdsOf(row, row.order).join(' '),
  };
}
