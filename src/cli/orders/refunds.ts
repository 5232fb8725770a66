import { RETRY_PAYS_BOTH, stillStopped } from '../../client/advice.ts';
import { refundInstruction, resolvesOf } from '../../client/instructions.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import type { RefundResult } from '../../client/index.ts';
import { money } from '../../client/order.ts';
import { refundPath } from '../../client/paths.ts';
import { unitsInWords } from '../../domain/items.ts';
import type { OrderItem } from '../../domain/order.ts';
import type { RefundDocument, StepDocument } from '../../orders/documents.ts';
import type { Context } from '../command.ts';
import { CommandFailure, EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';
import { keyedJson, withKey } from './keyed-options.ts';
import type { KeyedOptions } from './keyed-options.ts';
import { factsOf, printInstruction } from './after-resolve.ts';
import { paintedRefundStatus, refundLines, retryRefundHints, stuckLines } from './refund-text.ts';
import { apiFor, ask, callerOf, requireOperator } from './shop.ts';
import type { Api, AsOperator, OperatorAction } from './shop.ts';

export interface RefundOptions extends KeyedOptions, AsOperator {
  /** Minor units. Default: all that remains. */
  readonly amount?: number;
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
  const { amount, reason, restock, item: items, who, wait } = options;
  if (amount === 0 && !restock)
    throw usageError('--amount must be at least 1, unless goods are restocked.');
  if (items !== undefined && amount === undefined)
    throw usageError('--item needs --amount: the money to refund for these units, or 0 for none.');
  const api = await apiFor(context, callerOf(options));
  const params = { amount: amount ?? 'all', reason, restock, items, who } as const;
  const { key, result } = await withKey(api, options, (shop, keyed) =>
    shop.orders.refund(orderId, params, keyed),
  );

  // A stored response never changes, but a refund can fail after it has succeeded.
  const current = await readRefund(api, orderId, result.refundId);
  const { status } = current ?? result;
  if (terminal.json) terminal.out(JSON.stringify({ ...keyedJson(key, result), refund: current }));
  else show(terminal, key, result, current);
  if (status === 'failed') return EXIT.failed;
  return status === 'pending' && wait > 0 ? EXIT.unfinished : EXIT.done;
}

/** @returns null if it cannot be read. The command has its response already, and must not fail now. */
async function readRefund(
  api: Api,
  orderId: string,
  refundId: string,
): Promise<RefundDocument | null> {
  try {
    return await ask(api, (shop, options) => shop.refunds.get(orderId, refundId, options));
  } catch (error) {
    if (error instanceof CommandFailure) return null;
    throw error;
  }
}

function show(
  terminal: Terminal,
  key: string,
  result: RefundResult,
  current: RefundDocument | null,
): void {
  const { out, note, paint } = terminal;
  const { status, amount, currency } = current ?? result;
  const { needsAttention = false } = result;
  const label = paintedRefundStatus(terminal, current ?? { status, needsAttention });
  const code = current?.failureCode ? `, ${plain(current.failureCode)}` : '';
  out(`${paint('bold', result.refundId)}  ${label}${code}`);
  out(`  order     ${result.orderId}`);
  if (typeof amount === 'number') out(`  amount    ${money(amount, String(currency))}`);
  const items = current?.items ?? [];
  if (status !== 'failed' && items.length > 0) out(`  restock   ${plain(unitsInWords(items))}`);
  if (current?.pendingReason) out(`  pending   ${plain(current.pendingReason)}`);
  for (const line of current ? stuckLines(current) : []) out(`  ${plain(line)}`);
  out(`  key       ${key}`);
  if (result.replayed) out('  replayed  the key was used before, so no second refund was made');
  if (status === 'failed') note('The money was not returned. To try again, use a new key.');
  if (status === 'pending') note(`For its outcome, run the same command with --key ${key}`);
  if (current !== null) for (const hint of retryRefundHints(current)) note(hint);
}

/** `list-refunds`: the refunds of one order. */
export async function listRefunds(
  context: Context,
  orderId: string,
  options: AsOperator,
): Promise<ExitCode> {
  const api = await apiFor(context, callerOf(options));
  const facts = await factsOf(api, orderId);
  return showList(context.terminal, facts.refunds, facts);
}

/** `ops list-refunds`: the refunds of all tenants that need an operator. */
export async function listStuckRefunds(context: Context): Promise<ExitCode> {
  const api = await apiFor(context, 'operator');
  await requireOperator(api);
  const refunds = await ask(api, (shop, options) => shop.refunds.needingAttention(options));
  if (refunds.length >= MAX_STUCK_REFUNDS) {
    context.terminal.note(`These are the oldest ${refunds.length}. There may be more.`);
  }
  return showList(context.terminal, refunds);
}

function showList(
  terminal: Terminal,
  refunds: readonly RefundDocument[],
  facts?: OrderFacts,
): ExitCode {
  if (terminal.json) {
    terminal.out(JSON.stringify({ refunds }));
    return EXIT.done;
  }
  if (refunds.length === 0) terminal.note('There are no such refunds.');
  for (const line of refundLines(terminal, refunds, facts)) terminal.out(line);
  const hints = refunds.map(retryRefundHints).find(({ length }) => length > 0);
  for (const hint of hints ?? []) terminal.note(hint);
  return EXIT.done;
}

export interface RefundActionOptions extends OperatorAction {
  /** Default: the stuck step. */
  readonly step?: string;
  readonly inAdditionTo?: readonly string[];
}

/** `ops retry-refund` and `ops resolve-refund`. */
export async function settleRefund(
  context: Context,
  action: 'retry' | 'resolve',
  { orderId, refundId }: Pick<RefundDocument, 'orderId' | 'refundId'>,
  { who, why, step, paidOutside, liftHold, inAdditionTo }: RefundActionOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  const request = { method: 'POST', body: { who, why, step, paidOutside, liftHold, inAdditionTo } };
  const accepted = await ask(
    api,
    (shop, options) =>
      shop.request<RefundDocument>(`${refundPath(orderId, refundId)}/${action}`, {
        ...options,
        ...request,
      }),
    { subject: 'order or refund' },
  );
  if (terminal.json) {
    terminal.out(JSON.stringify(accepted));
    return EXIT.done;
  }
  if (action === 'retry') {
    const stopped = step === 'restock' ? undefined : stillStopped(accepted, inAdditionTo);
    terminal.out(
      `${refundId}: ${stopped ? plain(stopped) : 'the stuck call is repeated now, under the same key.'}`,
    );
    if (inAdditionTo && !stopped) terminal.out(RETRY_PAYS_BOTH);
    terminal.note(`Next: npx order-saga list-refunds ${orderId} --operator`);
    return EXIT.done;
  }
  terminal.out(`${refundId}: the resolve is stored.`);
  await printInstruction(api, orderId, (facts) => {
    const refund = facts.refunds.find((one) => one.refundId === refundId);
    const resolved = refund && lastResolved(refund);
    return resolved && refundInstruction(resolved, refund);
  });
  return EXIT.done;
}

/** A refund and its restock can each have a resolve, in either order. */
function lastResolved({ steps }: RefundDocument): StepDocument | undefined {
  const timeOf = (step: StepDocument): string => (step.hold ?? resolvesOf(step).at(-1))?.at ?? '';
  return steps
    .filter((step) => timeOf(step) !== '')
    .sort((one, other) => timeOf(one).localeCompare(timeOf(other)))
    .at(-1);
}
