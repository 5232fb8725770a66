import { setMaxListeners } from 'node:events';
import type { PeriodFilter } from '../../orders/store/order-periods.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { limitsOf, required } from '../../platform/config/config.ts';
import { commandPool } from '../../platform/postgres/pool.ts';
import type { Context } from '../command.ts';
import { findDeployment } from '../deployment.ts';
import { CommandFailure, EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { CALL_TIMEOUT_MS } from '../service-json.ts';
import { requireNamed, unnamedServers } from '../unnamed-servers.ts';
import { USES } from '../used-settings.ts';
import { createChargeReader } from './charges.ts';
import { createComparison } from './compare.ts';
import type { Sources } from './compare.ts';
import { openCsv } from './csv.ts';
import type { CsvFile } from './csv.ts';
import { FINDING_COLUMNS } from './finding.ts';
import type { Finding } from './finding.ts';
import { PROGRESS_MS, scopeInWords, scopeOf } from './options.ts';
import type { AuditOptions } from './options.ts';
import { createAuditedOrders } from './orders.ts';
import { createRetryingReader } from './retrying-reader.ts';
import { listPayments, strayFinding } from './listed-payments.ts';
import type { Payment } from './listed-payments.ts';
import { createReport } from './report.ts';
import { shortPayments } from './short-payments.ts';
import { ordersBehindFeed } from './orders-behind-feed.ts';

/** `audit`: compares every order of a period with both services and the provider. */
export async function audit(
  { env, terminal, interrupted }: Context,
  options: AuditOptions,
): Promise<ExitCode> {
  const { note } = terminal;
  const scope = scopeOf(options);
  const deployment = await findDeployment(env, USES.audit);
  const { config, stackFolder } = deployment;
  requireNamed(
    deployment,
    unnamedServers(deployment).filter((name) => name !== 'TEMPORAL_ADDRESS'),
  );
  if (stackFolder !== undefined) note(`Using the stack on ${stackFolder}.`);
  const pool = commandPool('audit', required('DATABASE_URL', config.databaseUrl), {
    connectTimeoutMs: CALL_TIMEOUT_MS,
  });
  const ended = new AbortController();
  const signal = AbortSignal.any([interrupted, ended.signal]);
  setMaxListeners(0, signal);
  const seen = { orders: 0, payments: 0 };
  const payment = createRetryingReader('payment', config.payment, note, signal);
  const sources = {
    orders: createAuditedOrders(pool, limitsOf(config), scope),
    payment,
    inventory: createRetryingReader('inventory', config.inventory, note, signal),
    readCharge: createChargeReader(payment, options.rate),
    signal,
    onRead: () => void (seen.orders += 1),
  };
  const report = createReport(terminal, scope);
  let csv: CsvFile<Finding> | undefined;
  let progress: NodeJS.Timeout | undefined;
  try {
    const alsoChanged = await ordersBehindFeed(sources, scope);
    const count = await sources.orders.count(alsoChanged);
    if (options.csv !== undefined) csv = await openCsv('--csv', options.csv, FINDING_COLUMNS);
    note(
      `Auditing ${count} ${count === 1 ? 'order' : 'orders'} ${scopeInWords(scope, options.timeZone)} …`,
    );
    progress = setInterval(
      () => note(`${seen.orders} of ${count} orders and ${seen.payments} payments read …`),
      PROGRESS_MS,
    );
    const hasListed = await auditPages(
      sources,
      { ...scope, alsoChanged },
      seen,
      async (findings) => {
        for (const finding of findings) report.add(finding);
        await csv?.write(findings);
      },
    );
    await csv?.close();
    report.finish(hasListed);
    return report.isSound() ? EXIT.done : EXIT.checkFailed;
  } catch (error) {
    const failure = interrupted.aborted
      ? new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c.')
      : error;
    if (csv !== undefined) note(`${options.csv ?? ''} is incomplete.`);
    await csv?.close().catch(() => undefined);
    if (failure instanceof CommandFailure && report.endWith(failure)) return failure.exitCode;
    throw failure;
  } finally {
    clearInterval(progress);
    ended.abort();
    await pool.end();
  }
}

/** @returns false if the payment service cannot list the provider's payments. */
async function auditPages(
  sources: Sources,
  { tenant, alsoChanged = [] }: PeriodFilter,
  seen: { orders: number; payments: number },
  emit: (findings: readonly Finding[]) => Promise<void>,
): Promise<boolean> {
  const compare = createComparison(sources);
  let canList = true;
  for await (const { orders, paidIn } of sources.orders.pages(alsoChanged)) {
    const inPage = new Map(orders.map((order) => [order.id, order]));
    const listed = new Map<string, Payment>();
    const onPayments = async (payments: readonly Payment[]): Promise<void> => {
      seen.payments += payments.length;
      const unknown = payments.flatMap(({ orderId }) =>
        orderId === null || inPage.has(orderId) ? [] : orderId,
      );
      const elsewhere = unknown.length === 0 ? [] : await sources.orders.byIds(unknown);
      const strays: Finding[] = [];
      for (const payment of payments) {
        const orderId = payment.orderId ?? '';
        const order: OrderRow | undefined =
          inPage.get(orderId) ?? elsewhere.find(({ id }) => id === orderId);
        if (inPage.has(orderId) && payment.chargeKey !== null) listed.set(orderId, payment);
        // A payment that names no existing order belongs to no tenant.
        const stray =
          (tenant === undefined || order?.tenant === tenant) && strayFinding(payment, order);
        if (stray) strays.push(stray);
      }
      if (strays.length > 0) await emit(strays);
    };
    if (canList && paidIn !== undefined)
      canList = await listPayments(sources.payment, paidIn, onPayments);
    const short = canList ? await shortPayments(sources.payment, orders, listed) : [];
    seen.orders += short.length;
    const others = orders.filter((one) => !short.some(({ order }) => order === one));
    const findings = new Map(
      [...short, ...(await compare(others, listed))].map((one) => [one.orderId, one]),
    );
    await emit(orders.flatMap(({ id }) => findings.get(id) ?? []));
  }
  return canList;
}
