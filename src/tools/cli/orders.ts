import { isFinal } from '../../saga/common/index.js';
import { CallError } from '../api-client/http.js';
import { changes, timeOf } from '../api-client/order.js';
import type { OrderDocument } from '../api-client/order.js';
import { watchOrder } from '../api-client/watch-order.js';
import { apiFor, ask, demand } from './api.js';
import type { Api, Context } from './api.js';
import { CommandFailure, EXIT } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import { listLines, orderLines, paintedStatus } from './order-text.js';

interface AsOperator {
  /** Whether an operator asks, who may read the orders of all tenants. */
  readonly operator?: boolean;
}

const callerOf = ({ operator }: AsOperator) => (operator === true ? 'operator' : 'tenant');

const pathOf = (orderId: string): string => `/orders/${encodeURIComponent(orderId)}`;

/** `status`: where an order stands. */
export async function status(
  context: Context,
  orderId: string,
  options: AsOperator,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, callerOf(options));
  const order = (await demand(api, pathOf(orderId))) as unknown as OrderDocument;
  if (terminal.json) terminal.out(JSON.stringify(order));
  else for (const line of orderLines(terminal, order)) terminal.out(line);
  for (const { name, compensationState } of order.steps) {
    if (compensationState !== 'stuck') continue;
    terminal.note(
      `Once the service is mended: npx order-saga ops retry ${orderId} ${name} --why "…"`,
    );
  }
  return EXIT.done;
}

/** `watch`: follows an order to its end, over as many connections as that takes. */
export async function watch(
  context: Context,
  orderId: string,
  options: AsOperator,
): Promise<ExitCode> {
  const { terminal, interrupted } = context;
  const api = await apiFor(context, callerOf(options));
  // Asked for first: an unknown order is told as a problem, and an API that is away is not waited for.
  let last = (await demand(api, pathOf(orderId))) as unknown as OrderDocument;
  show(undefined, last);
  if (!isFinal(last.status)) await follow();
  if (!isFinal(last.status))
    throw new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c; the order goes on.');
  return last.status === 'confirmed' ? EXIT.done : EXIT.notThrough;

  function show(before: OrderDocument | undefined, after: OrderDocument): void {
    if (terminal.json) {
      if (before?.updatedAt !== after.updatedAt || changes(before, after).length > 0) {
        terminal.out(JSON.stringify(after));
      }
      return;
    }
    if (before === undefined) {
      terminal.out(`${terminal.paint('bold', orderId)}  ${paintedStatus(terminal, after.status)}`);
    }
    // What had happened before has no time, unless the order says when.
    for (const { text, at = before && after.updatedAt } of changes(before, after)) {
      terminal.out(`  ${at === undefined ? ' '.repeat(8) : timeOf(at)}  ${text}`);
    }
  }

  async function follow(): Promise<void> {
    terminal.note('Watching until the order has ended; ctrl-c stops the watching only.');
    await watchOrder(
      { orderId, token: api.token, base: api.base },
      {
        onDocument: (document) => {
          show(last, document);
          last = document;
        },
        onLink: (link) => {
          if (link === 'lost') terminal.note('The connection is lost; trying again …');
        },
      },
      interrupted,
    ).catch((error: unknown) => {
      if (!(error instanceof CallError)) throw error;
      throw new CommandFailure(EXIT.refused, error.message);
    });
  }
}

/** `cancel`: asks for an order to be undone. */
export async function cancel(context: Context, orderId: string): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'tenant');
  const answer = await demand(api, `${pathOf(orderId)}/cancel`, { method: 'POST' });
  if (terminal.json) {
    terminal.out(JSON.stringify(answer));
    return EXIT.done;
  }
  const hasEnded = answer['status'] === 'cancelled';
  terminal.out(
    hasEnded
      ? `${orderId} is cancelled.`
      : `${orderId}: the cancel is taken. It ends cancelled, unless its workflow had ended before.`,
  );
  if (!hasEnded) terminal.note(`Next: npx order-saga watch ${orderId}`);
  return EXIT.done;
}

export interface ListOptions extends AsOperator {
  readonly status?: string;
  readonly user?: string;
  readonly limit?: number;
  readonly cursor?: string;
}

/** A part of a list, newest first. */
export interface OrderPage {
  readonly orders: readonly OrderDocument[];
  /** Null on the last one. */
  readonly nextCursor: string | null;
}

/** @throws CommandFailure for a tenant, who would be shown its own orders, and take "none" for all. */
export async function demandOperator(api: Api): Promise<void> {
  if ((await ask(api, '/orders?limit=1')).status !== 200) return;
  throw new CommandFailure(EXIT.refused, 'This is the token of a tenant, not of an operator.', {
    todo: 'Make one with "npx order-saga clients add NAME --operator", and set ORDER_SAGA_OPERATOR_TOKEN.',
  });
}

/** `list`: a tenant's orders, newest first; for operators, those of all tenants that need a person. */
export async function list(context: Context, options: ListOptions): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, callerOf(options));
  if (options.operator === true) await demandOperator(api);
  const query = new URLSearchParams();
  const wanted = {
    status: options.status ?? (options.operator === true ? 'needs_attention' : undefined),
    userId: options.user,
    limit: options.limit?.toString(),
    cursor: options.cursor,
  };
  for (const [name, value] of Object.entries(wanted)) {
    if (value !== undefined) query.set(name, value);
  }
  const page = (await demand(api, `/orders?${query.toString()}`)) as unknown as OrderPage;
  if (terminal.json) {
    terminal.out(JSON.stringify(page));
    return EXIT.done;
  }
  if (page.orders.length === 0) terminal.note('There are no such orders.');
  else for (const line of listLines(terminal, page.orders)) terminal.out(line);
  if (page.nextCursor !== null) {
    terminal.note(`There are more: the same command with --cursor ${page.nextCursor}`);
  }
  return EXIT.done;
}
