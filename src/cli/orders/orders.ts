import { OrderSagaError } from '../../client/index.ts';
import type { CallOptions, ListParams, Order, OrderSaga } from '../../client/index.ts';
import { changes, timeOf } from '../../client/order.ts';
import { isPaymentPending } from '../../orders/steps.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { Context } from '../command.ts';
import { CommandFailure, EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { cancelAll } from './cancel-all.ts';
import type { CancelAllOptions } from './cancel-all.ts';
import { orderHints } from './order-hints.ts';
import {
  duplicateLines,
  listLines,
  orderLines,
  paintedStatus,
  pendingPaymentLines,
} from './order-text.ts';
import { readerOf } from './reads.ts';
import { apiFor, ask, callerOf, requireOperator } from './shop.ts';
import type { AsOperator } from './shop.ts';

/** `status`: shows an order. */
export async function status(
  context: Context,
  orderId: string,
  options: AsOperator,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, callerOf(options));
  const order = await ask(api, (shop, limits) => shop.orders.get(orderId, limits));
  const refunds = terminal.json
    ? []
    : await ask(api, (shop, limits) => shop.refunds.list(orderId, limits));
  if (terminal.json) terminal.out(JSON.stringify(order));
  else {
    const reader = await readerOf(api, order);
    for (const line of orderLines(terminal, order, refunds, reader)) terminal.out(line);
  }
  for (const hint of orderHints({ order, refunds })) terminal.note(hint);
  return EXIT.done;
}

/** `watch`: follows an order until it ends, and reconnects if necessary. */
export async function watch(
  context: Context,
  orderId: string,
  options: AsOperator,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, callerOf(options));
  // Read once first, so that an unknown order or an API that is down fails at once instead of being retried.
  let last = await ask(api, (shop, limits) => shop.orders.get(orderId, limits));
  show(undefined, last);
  if (!isFinal(last.status)) await ask(api, follow);
  if (!isFinal(last.status))
    throw new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c; the order keeps running.');
  for (const line of duplicateLines(last)) terminal.note(line);
  return last.status === 'confirmed' ? EXIT.done : EXIT.failed;

  function show(before: Order | undefined, after: Order): void {
    if (terminal.json) {
      if (before?.updatedAt !== after.updatedAt || changes(before, after).length > 0) {
        terminal.out(JSON.stringify(after));
      }
      return;
    }
    if (before === undefined) {
      terminal.out(`${terminal.paint('bold', orderId)}  ${paintedStatus(terminal, after)}`);
    }
    // Changes from before the watch began have no time, unless the order records one.
    for (const { text, at = before && after.updatedAt } of changes(before, after)) {
      terminal.out(`  ${at === undefined ? ' '.repeat(8) : timeOf(at)}  ${plain(text)}`);
    }
    if (isPaymentPending(after) && !(before && isPaymentPending(before))) {
      for (const line of pendingPaymentLines(orderId, after.nextAction)) terminal.note(line);
      // An event stream never carries the action.
      if (before) terminal.note(`For the customer's next step: npx order-saga status ${orderId}`);
    }
  }

  async function follow(shop: OrderSaga, limits: CallOptions): Promise<void> {
    terminal.note('Watching until the order has ended. Ctrl-c does not cancel it.');
    try {
      await shop.orders.watch(orderId, {
        ...limits,
        onChange: (order) => {
          show(last, order);
          last = order;
        },
        onConnection: (state) => {
          if (state === 'lost') terminal.note('The connection is lost; trying again …');
        },
      });
    } catch (error) {
      if (!(error instanceof OrderSagaError)) throw error;
      if (!error.outcomeUnknown && !isFinal(last.status))
        throw new CommandFailure(EXIT.rejected, 'There is no such order for this token.');
    }
  }
}

export interface CancelOptions extends AsOperator, CancelAllOptions {
  /** Cancels all orders whose call of this step is failing. */
  readonly all?: string;
}

/** `cancel`: requests the cancellation of an order, or of all that fail at a step. */
export async function cancel(
  context: Context,
  orderId: string | undefined,
  options: CancelOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const { who, operator, all } = options;
  if (all !== undefined && orderId === undefined) return cancelAll(context, all, options);
  if (all !== undefined || orderId === undefined)
    throw usageError('Name an order, or --all and a step.', 'See: order-saga cancel --help');
  const api = await apiFor(context, callerOf(options));
  const response = await ask(api, (shop, limits) =>
    shop.orders.cancel(orderId, { ...limits, who }),
  );
  if (terminal.json) {
    terminal.out(JSON.stringify(response));
    return EXIT.done;
  }
  const hasEnded = response.status === 'cancelled';
  terminal.out(
    hasEnded
      ? `${orderId} is cancelled.`
      : `${orderId}: the cancel was accepted. The order will be cancelled, unless its workflow has already ended.`,
  );
  if (!hasEnded)
    terminal.note(`Next: npx order-saga watch ${orderId}${operator ? ' --operator' : ''}`);
  return EXIT.done;
}

export interface ListOptions extends AsOperator {
  readonly status?: Order['status'] | 'all';
  readonly attention?: boolean;
  readonly user?: string;
  /** An order id, a reference, a user id or an idempotency key. */
  readonly search?: string;
  readonly reference?: string;
  readonly createdFrom?: string;
  readonly createdTo?: string;
  readonly changedFrom?: string;
  readonly tenant?: string;
  readonly limit?: number;
  readonly cursor?: string;
}

/** `list`: a tenant's orders, or for an operator those of all tenants, newest first. `search` adds `text`. */
export async function list(
  context: Context,
  options: ListOptions,
  text?: string,
): Promise<ExitCode> {
  const { terminal } = context;
  const { operator = false, search, user, reference, createdFrom, createdTo, tenant } = options;
  const api = await apiFor(context, callerOf(options));
  if (operator) await requireOperator(api);
  const filters = {
    ...(search !== undefined && { q: search }),
    ...(user !== undefined && { userId: user }),
    ...(reference !== undefined && { reference }),
    search: text,
    createdFrom,
    createdTo,
    changedFrom: options.changedFrom,
    tenant,
  };
  // An operator who is not searching gets the orders that need one.
  const { status } = options;
  const isQueue =
    operator && [status, ...Object.values(filters)].every((value) => value === undefined);
  const params: ListParams = {
    ...filters,
    status: status === 'all' ? undefined : status,
    attention: isQueue || options.attention ? true : undefined,
    limit: options.limit,
    cursor: options.cursor,
  };
  const page = await ask(api, (shop, limits) => shop.orders.page(params, limits));
  if (terminal.json) {
    terminal.out(JSON.stringify(page));
    return EXIT.done;
  }
  if (page.orders.length === 0) terminal.note('There are no such orders.');
  else for (const line of listLines(terminal, page.orders, operator)) terminal.out(line);
  if (page.nextCursor !== null) {
    terminal.note(`For the next page, run the same command with --cursor ${page.nextCursor}`);
  }
  return EXIT.done;
}
