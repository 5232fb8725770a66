import type { Clients } from './clients.ts';
import { AS_WORKER } from '../test/support/downstream.ts';
import { ask, send } from '../test/support/send.ts';
import type { Wire } from '../test/support/send.ts';
import type {
  Entry,
  InventoryLine,
  OpenPayment,
  OrderDocument,
  PaymentLine,
  ProviderChanges,
  Recorder,
  RefundDocument,
  Stock,
} from './journal.ts';
import { SKUS, TENANTS } from './plan.ts';
import type { Tenant } from './plan.ts';
import type { Product } from './product.ts';
import { until } from '../test/support/until.ts';

/** The most entries that a ledger returns. A 20-minute run creates about 10,000. */
const MAX_LINES = 100_000;

/** Enough to saturate two cores. */
const IN_FLIGHT = 8;

/** All faults have ended by the time of the collection. */
const TIMEOUT_MS = 20_000;

/**
 * Collects the checker's input: every order with its refunds, both ledgers and the stock. With
 * Stripe, the money comes from the fake's own records instead of the payment service.
 *
 * @throws Error if a ledger may be truncated, because a partial ledger proves nothing.
 */
export async function collectFinalState(
  product: Product,
  clients: Clients,
  recorder: Recorder,
): Promise<void> {
  const owned = clients.orders.flatMap(({ orderIds, planned }) =>
    [...orderIds].map((orderId) => ({ orderId, planned })),
  );
  await inParallel(owned, async ({ orderId, planned }) =>
    recorder.record(
      await readOrderForAll(product, orderId, planned.tenant, clients.refunds.keys.has(orderId)),
    ),
  );
  const { lines: payment, changes } = await readPayments(product);
  recorder.record({ type: 'payment-ledger', lines: payment });
  recorder.record({ type: 'provider-changes', changes });
  const pending = owned.flatMap(({ orderId, planned }) => (planned.customer ? [orderId] : []));
  const open =
    product.stripe?.openPayments() ?? (await openDemoPayments(product, payment, pending));
  recorder.record({ type: 'open-payments', payments: open });
  const inventory = await readLedger<InventoryLine>(product.inventory);
  recorder.record({ type: 'inventory-ledger', lines: inventory });
  if (product.shop) recorder.record({ type: 'step-ledger', lines: [...product.shop.lines] });
  const stock = await Promise.all(
    Object.values(SKUS).map((sku) => untilRead<Stock>(`${product.inventory}/stock/${sku}`)),
  );
  recorder.record({ type: 'stock', stock });
}

export async function readPayments(product: Product): Promise<{
  readonly lines: readonly PaymentLine[];
  readonly changes: readonly ProviderChanges[];
}> {
  const { stripe, payment } = product;
  const lines = stripe?.ledger() ?? (await readLedger<PaymentLine>(payment));
  return { lines, changes: stripe?.changes() ?? (await demoDisputes(product)) };
}

/** The demo's ledger does not show them. */
async function demoDisputes({ payment, shop }: Product): Promise<ProviderChanges[]> {
  const changes: ProviderChanges[] = [];
  await inParallel([...(shop?.disputed ?? [])], async (orderId) => {
    const url = `${payment}/charges/${orderId}:pay`;
    const { dispute } = await untilRead<Pick<OrderDocument, 'dispute'>>(url);
    if (dispute === null) return;
    const standing = { ...dispute, hasTakenMoney: true };
    changes.push({ orderId, dispute: standing, failedRefunds: [] });
  });
  return changes;
}

/** Reads an order and its refunds as its own tenant and as every other tenant. */
async function readOrderForAll(
  product: Product,
  orderId: string,
  tenant: Tenant,
  hasRefunds: boolean,
): Promise<Entry> {
  const read = (reader: Tenant, path = ''): Promise<Wire> =>
    untilFoundOrNot(`${product.apis[0]}/orders/${orderId}${path}`, {
      authorization: `Bearer ${product.tokenOf(reader)}`,
    });
  const { status, body } = await read(tenant);
  const list = await read(tenant, '/refunds');
  const paths = hasRefunds ? ['', '/refunds'] : [''];
  const others = TENANTS.filter((other) => other !== tenant);
  const seen = await Promise.all(others.flatMap((other) => paths.map((path) => read(other, path))));
  return {
    type: 'order',
    orderId,
    tenant,
    status,
    statusForOthers: Math.min(...seen.map((wire) => wire.status)),
    document: status === 200 ? (JSON.parse(body) as OrderDocument) : undefined,
    ...(list.status === 200 && (JSON.parse(list.body) as { refunds: RefundDocument[] })),
  };
}

/** @param pending the orders whose payment waited for a customer. The ledger does not show those. */
async function openDemoPayments(
  product: Product,
  lines: readonly PaymentLine[],
  pending: readonly string[],
): Promise<OpenPayment[]> {
  const ended = new Set(lines.flatMap(({ kind, key }) => (kind === 'authorize' ? [] : key)));
  const open = lines
    .filter(({ kind, key }) => kind === 'authorize' && !ended.has(key))
    .map(({ orderId, key }) => ({ orderId, payment: key, state: 'authorized' }));
  await inParallel(pending, async (orderId) => {
    const payment = `${orderId}:pay`;
    const { body } = await untilFoundOrNot(`${product.payment}/charges/${payment}`, AS_WORKER);
    const { state } = JSON.parse(body) as { state?: string };
    if (state === 'pending') open.push({ orderId, payment, state });
  });
  return open;
}

async function untilFoundOrNot(url: string, headers: Wire['headers']): Promise<Wire> {
  let wire: Wire = { status: 0, headers: {}, body: '' };
  const isRead = async (): Promise<boolean> => {
    const sent = await send(url, { headers });
    if (sent.kind === 'ok') wire = sent.wire;
    return wire.status === 200 || wire.status === 404;
  };
  await until(isRead, TIMEOUT_MS, `${url} is read`);
  return wire;
}

async function readLedger<Line>(url: string): Promise<readonly Line[]> {
  const lines = await untilRead<readonly Line[]>(`${url}/ledger`);
  if (lines.length >= MAX_LINES)
    throw new Error(`${url}/ledger may have more entries than it returned.`);
  return lines;
}

/** Retries until it gets a response. With missing data, the checker would pass wrongly. */
async function untilRead<T>(url: string): Promise<T> {
  let response: T | undefined;
  const isRead = async (): Promise<boolean> =>
    (response = await ask<T>(url, { headers: AS_WORKER })) !== undefined;
  await until(isRead, TIMEOUT_MS, `${url} is read`);
  return response as T;
}

export async function inParallel<T>(
  items: readonly T[],
  act: (item: T) => Promise<void>,
): Promise<void> {
  const left = [...items];
  await Promise.all(
    Array.from({ length: IN_FLIGHT }, async () => {
      for (let item = left.shift(); item !== undefined; item = left.shift()) await act(item);
    }),
  );
}
