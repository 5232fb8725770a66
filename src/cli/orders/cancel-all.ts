import { setMaxListeners } from 'node:events';
import pLimit from 'p-limit';
import { slugOf } from '../../client/errors.ts';
import { failingCallsOf } from '../../domain/failing-calls.ts';
import type { Context } from '../command.ts';
import { CommandFailure, EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { apiFor, ask, asRejection, listedOrders, requireOperator } from './shop.ts';
import type { Api } from './shop.ts';

/**
 * An order can still be charged until its cancel is stored. With only a few at once, the later cancels would wait for the
 * compensations of the first.
 */
const CONCURRENT_CANCELS = 50;

/** These rejections are about the token or `--who`, so every order would get them. */
const COMMON_STATUSES = new Set([400, 401, 403]);

export interface CancelAllOptions {
  readonly who?: string;
  readonly yes?: true;
}

interface Outcome {
  readonly cancelled: string[];
  /** These orders were confirmed before their cancel arrived. */
  readonly confirmed: string[];
  readonly failed: { readonly orderId: string; readonly error: unknown }[];
}

/** `cancel --all`: cancels the orders of all tenants whose call of a step is failing. */
export async function cancelAll(
  context: Context,
  step: string,
  { who, yes }: CancelAllOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  await requireOperator(api);
  const orderIds = await countFailing(api, step);
  const outcome: Outcome = { cancelled: [], confirmed: [], failed: [] };
  const isWanted = orderIds.length > 0 && (yes ?? (await confirm(api)));
  const exitCode = isWanted ? await cancelEach(api, orderIds, who, outcome) : EXIT.done;
  if (terminal.json) terminal.out(JSON.stringify(outcome));
  return exitCode;
}

/** Shows the number of the orders. @returns their IDs, oldest first. */
async function countFailing(api: Api, step: string): Promise<readonly string[]> {
  const { note } = api.terminal;
  const orderIds: string[] = [];
  const otherSteps = new Set<string>();
  let lastError: string | undefined;
  for await (const order of listedOrders(api, { status: 'processing' })) {
    if (order.cancelRequest) continue;
    for (const call of failingCallsOf(order.status, order.steps)) {
      if (call.step !== step) otherSteps.add(call.step);
      else {
        orderIds.push(order.orderId);
        lastError ??= call.error;
      }
    }
  }
  note(`Open orders whose call of ${step} is failing: ${orderIds.length}.`);
  if (lastError !== undefined) note(`Last error: ${plain(lastError)}`);
  if (otherSteps.size > 0) note(`Other steps that are failing: ${[...otherSteps].join(', ')}.`);
  return orderIds.toReversed();
}

async function confirm({ terminal, interrupted }: Api): Promise<boolean> {
  if (terminal.confirm === undefined)
    throw usageError('Nothing was cancelled, because there is no terminal to ask.', 'Add --yes.');
  const isConfirmed = await terminal.confirm('Cancel them?', interrupted);
  if (interrupted.aborted)
    throw new CommandFailure(EXIT.interrupted, 'Ended by ctrl-c. Nothing was cancelled.');
  if (!isConfirmed) terminal.note('Nothing was cancelled.');
  return isConfirmed;
}

/** One order's rejection does not stop the others. Any other failure does, once the cancels in flight have returned. */
async function cancelEach(
  api: Api,
  orderIds: readonly string[],
  who: string | undefined,
  { cancelled, confirmed, failed }: Outcome,
): Promise<ExitCode> {
  const { terminal } = api;
  const fatal: unknown[] = [];
  let exitCode: ExitCode = EXIT.done;
  setMaxListeners(0, api.interrupted);
  await pLimit(CONCURRENT_CANCELS).map(orderIds, async (orderId) => {
    if (fatal.length === 0) await cancelOne(orderId).catch((error: unknown) => fatal.push(error));
  });
  terminal.note(
    `${cancelled.length} cancelled, ${confirmed.length} confirmed first, ${failed.length} rejected.`,
  );
  if (fatal.length > 0) throw fatal[0];
  return exitCode;

  async function cancelOne(orderId: string): Promise<void> {
    const rejection = await ask(
      api,
      (shop, limits) => shop.orders.cancel(orderId, { ...limits, who }),
      { outlastsRateLimit: true },
    ).then(() => undefined, asRejection);
    if (rejection === undefined) {
      cancelled.push(orderId);
      if (!terminal.json) terminal.out(`${orderId}: the cancel was accepted.`);
      return;
    }
    if (COMMON_STATUSES.has(rejection.status)) throw rejection;
    // A 503 asks for another run, so no later rejection hides it.
    if (exitCode !== EXIT.unreachable) exitCode = rejection.exitCode;
    if (slugOf(rejection.problem ?? {}) === 'order-not-cancellable') {
      confirmed.push(orderId);
      if (!terminal.json) terminal.out(`${orderId} was confirmed first. Ship it, or refund it.`);
      return;
    }
    failed.push({ orderId, error: rejection.problem });
    terminal.note(`${orderId}: ${rejection.message}`);
  }
}
