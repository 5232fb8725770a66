import type { RefundResult } from '../../client/index.ts';
import { money } from '../../client/order.ts';
import { unitsInWords } from '../../domain/items.ts';
import type { OrderItem } from '../../domain/order.ts';
import type { OrderDocument, RefundDocument } from '../../orders/documents.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';
import { overpaidLines } from './account-text.ts';
import { keyedJson, withKey } from './keyed-options.ts';
import type { KeyedOptions } from './keyed-options.ts';
import { overpaidHints, refundHints } from './order-hints.ts';
import { factsOf, readerOf, unlessFailed } from './reads.ts';
import { debtLines, paintedRefundStatus, refundLines, stuckLines } from './refund-text.ts';
import { apiFor, ask, callerOf, requireOperator } from './shop.ts';
import type { Api, AsOperator } from './shop.ts';

export interface RefundOptions extends KeyedOptions, AsOperator {
  /** Minor units. Default: all that remains, or all that the replaced refund still owes. */
  readonly amount?: number;
  readonly replaces?: string;
  readonly reason?: string;
  readonly restock?: boolean;
  readonly item?: readonly OrderItem[];
  readonly who?: string;
}

/** The most that `GET /refunds/needing-attention` returns. */
const MAX_STUCK_REFUNDS = 100;

/** `refund`: refunds a confirmed order, or reports the refund that the key has already made. */
export async function refund(
  context: Context,
  orderId: string,
  options: RefundOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const { amount, replaces, reason, restock, item: items, who, wait } = options;
  if (amount === 0 && !restock)
    throw usageError('--amount must be at least 1, unless goods are restocked.');
  if (items !== undefined && amount === undefined)
    throw usageError('--item needs --amount: the money to refund for these units, or 0 for none.');
  const api = await apiFor(context, callerOf(options));
  const params = {
    amount: amount ?? 'all',
    ...(replaces !== undefined && { replaces }),
    ...(items && { items }),
    reason,
    restock,
    who,
  } as const;
  const { key, result } = await withKey(api, options, (shop, keyed) =>
    shop.orders.refund(orderId, params, keyed),
  );

  // A stored response never changes, but a refund can fail after it has succeeded.
  const current = await unlessFailed(
    ask(api, (shop, limits) => shop.refunds.get(orderId, result.refundId, limits)),
  );
  const { status } = current ?? result;
  if (terminal.json)
    terminal.out(JSON.stringify({ ...keyedJson(key, result), refund: current ?? null }));
  else show(terminal, key, result, current, current && (await readOrder(api, orderId)));
  if (status === 'failed') return EXIT.failed;
  return status === 'pending' && wait > 0 ? EXIT.unfinished : EXIT.done;
}

const readOrder = (api: Api, orderId: string): Promise<OrderDocument | undefined> =>
  unlessFailed(ask(api, (shop, options) => shop.orders.get(orderId, options)));

function show(
  terminal: Terminal,
  key: string,
  result: RefundResult,
  current: RefundDocument | undefined,
  order: OrderDocument | undefined,
): void {
  const { out, note, paint } = terminal;
  const { status, amount, currency } = current ?? result;
  const { needsAttention = false } = result;
  const label = paintedRefundStatus(terminal, current ?? { status, needsAttention });
  const code = current?.failureCode ? `, ${plain(current.failureCode)}` : '';
  out(`${paint('bold', result.refundId)}  ${label}${code}`);
  out(`  order     ${result.orderId}`);
  if (typeof amount === 'number') out(`  amount    ${money(amount, String(currency))}`);
  if (current?.replaces) out(`  replaces  ${plain(current.replaces)}`);
  const items = current?.items ?? [];
  if (status !== 'failed' && items.length > 0) out(`  restock   ${plain(unitsInWords(items))}`);
  if (current?.pendingReason) out(`  pending   ${plain(current.pendingReason)}`);
  for (const line of current ? stuckLines(current) : []) out(`  ${plain(line)}`);
  out(`  key       ${key}`);
  if (result.replayed) out('  replayed  the key was used before, so no second refund was made');
  for (const line of current ? debtLines(current, order) : []) out(`  ${plain(line)}`);
  for (const line of order ? overpaidLines(order) : []) out(plain(line));
  if (status === 'failed')
    note(
      `This refund returned no money. For what the order owes: npx order-saga status ${result.orderId}`,
    );
  if (status === 'pending') note(`For its outcome, run the same command with --key ${key}`);
  if (current === undefined || order === undefined) return;
  for (const hint of [...refundHints(current, order), ...overpaidHints(order)]) note(hint);
}

/** `list-refunds`: the refunds of one order. */
export async function listRefunds(
  context: Context,
  orderId: string,
  options: AsOperator,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, callerOf(options));
  const { order, refunds } = await factsOf(api, orderId);
  if (terminal.json) terminal.out(JSON.stringify({ refunds }));
  else {
    const reader = await readerOf(api, order);
    showList(
      terminal,
      [...refundLines(terminal, refunds, [order], { reader }), ...overpaidLines(order).map(plain)],
      [...refunds.flatMap((one) => refundHints(one, order)), ...overpaidHints(order)],
    );
  }
  return EXIT.done;
}

/** `ops list-refunds`: the refunds of all tenants that need an operator. */
export async function listStuckRefunds(context: Context): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  await requireOperator(api);
  const refunds = await ask(api, (shop, options) => shop.refunds.needingAttention(options));
  if (refunds.length >= MAX_STUCK_REFUNDS)
    terminal.note(`These are the first ${refunds.length}. There may be more.`);
  if (terminal.json) {
    terminal.out(JSON.stringify({ refunds }));
    return EXIT.done;
  }
  const orders = await ordersOfStuck(api, refunds);
  const overpaid = orders.flatMap((order) =>
    overpaidLines(order).map((line) => `${order.orderId}: ${plain(line)}`),
  );
  // The commands for 100 refunds would push the list off the screen.
  const hintsOf = (one: RefundDocument): string[] =>
    orders.flatMap((order) => (order.orderId === one.orderId ? refundHints(one, order) : []));
  const hints = refunds.map(hintsOf).find(({ length }) => length > 0) ?? [];
  showList(
    terminal,
    [...refundLines(terminal, refunds, orders, { namesOrder: true }), ...overpaid],
    [...hints, ...orders.flatMap(overpaidHints)],
  );
  return EXIT.done;
}

/** One page has all of them, unless more orders than fit on it need an operator. */
async function ordersOfStuck(
  api: Api,
  refunds: readonly RefundDocument[],
): Promise<OrderDocument[]> {
  if (refunds.length === 0) return [];
  const filter = { attention: true, limit: MAX_STUCK_REFUNDS };
  const page = await unlessFailed(ask(api, (shop, options) => shop.orders.page(filter, options)));
  const orders: OrderDocument[] = [];
  for (const orderId of new Set(refunds.map((one) => one.orderId))) {
    const order =
      page?.orders.find((one) => one.orderId === orderId) ?? (await readOrder(api, orderId));
    if (order === undefined) break;
    orders.push(order);
  }
  return orders;
}

function showList(terminal: Terminal, lines: readonly string[], hints: readonly string[]): void {
  if (lines.length === 0) terminal.note('There are no such refunds.');
  for (const line of lines) terminal.out(line);
  for (const hint of hints) terminal.note(hint);
}
