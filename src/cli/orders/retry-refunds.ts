import { hasResolve } from '../../client/instructions.ts';
import { slugOf } from '../../client/errors.ts';
import { checkFirstOf, instructionOf } from '../../domain/money-words/debt-words.ts';
import type { RefundDocument } from '../../orders/documents.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { plain } from '../terminal.ts';
import { retryRefund, sendRefundAction } from './refund-actions.ts';
import type { RefundActionOptions, RefundRef } from './refund-actions.ts';
import { apiFor, ask, asRejection, listedOrders, Rejection, requireOperator } from './shop.ts';
import type { Api } from './shop.ts';

export interface RetryRefundOptions extends RefundActionOptions {
  readonly all?: true;
}

/** `ops retry-refund`: retries one stuck refund, or all. */
export async function retryRefunds(
  context: Context,
  orderId: string | undefined,
  refundId: string | undefined,
  options: RetryRefundOptions,
): Promise<ExitCode> {
  if (options.all && (options.liftHold || options.inAdditionTo))
    throw usageError('--lift-hold and --in-addition-to are for one refund, and not for --all.');
  if (options.all && orderId === undefined) return retryAll(context, options);
  if (!options.all && orderId !== undefined && refundId !== undefined) {
    return retryRefund(context, { orderId, refundId }, options);
  }
  throw usageError(
    'Name an order and a refund, or --all.',
    'See: order-saga ops retry-refund --help',
  );
}

/** Retries one at a time, to avoid overloading a service that has just recovered. */
async function retryAll(context: Context, options: RefundActionOptions): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  await requireOperator(api);
  const retried: RefundRef[] = [];
  const skipped: (RefundRef & { readonly warning: string })[] = [];
  const failed: (RefundRef & { readonly error: unknown })[] = [];
  let exitCode: ExitCode = EXIT.done;
  try {
    for await (const refund of stuckRefunds(api, options.step)) {
      const { orderId, refundId } = refund;
      const result = whySkipped(refund, options) ? refund : await sendRetry(api, refund, options);
      if (result instanceof Rejection) {
        // The call has succeeded since it was listed, or another operator acted first.
        if (slugOf(result.problem ?? {}) === 'refund-not-stuck') continue;
        exitCode = result.exitCode;
        failed.push({ orderId, refundId, error: result.problem });
        terminal.note(`${orderId} ${refundId}: ${result.message}`);
        continue;
      }
      const warning = whySkipped(result, options);
      if (warning !== undefined) {
        skipped.push({ orderId, refundId, warning });
        if (!terminal.json) terminal.out(`${orderId} ${refundId}: skipped. ${plain(warning)}`);
      } else {
        retried.push({ orderId, refundId });
        if (!terminal.json) terminal.out(`${orderId} ${refundId}: the stuck call is retried.`);
      }
    }
  } finally {
    terminal.note(
      `${retried.length} retried, ${skipped.length} skipped, ${failed.length} rejected.`,
    );
  }
  if (terminal.json) terminal.out(JSON.stringify({ retried, skipped, failed }));
  else terminal.note('Next: npx order-saga ops list-refunds');
  return exitCode;
}

/** Such a refund needs an operator who looks at it. */
function whySkipped(
  { debt, warning, currency }: RefundDocument,
  { step }: RefundActionOptions,
): string | undefined {
  if (step === 'restock' || debt === undefined) return undefined;
  if (debt.state === 'held') return 'An operator holds it.';
  if (debt.state !== 'stuck') return undefined;
  const isClear = debt.actions.includes('retry') && !debt.stop && checkFirstOf(debt).length === 0;
  return isClear ? undefined : (warning ?? instructionOf(debt, currency));
}

/** Goes through the orders, because `GET /refunds/needing-attention` has only one page. */
async function* stuckRefunds(api: Api, step: string | undefined): AsyncGenerator<RefundDocument> {
  for await (const { orderId, attention } of listedOrders(api, { attention: true })) {
    if (!attention.includes('refund-stuck')) continue;
    const refunds = await ask(api, (shop, options) => shop.refunds.list(orderId, options), {
      outlastsRateLimit: true,
    });
    yield* refunds.filter(({ steps }) =>
      steps.some(
        (one) => one.state === 'stuck' && !hasResolve(one) && one.name === (step ?? one.name),
      ),
    );
  }
}

/**
 * @returns the refund as it was just before the retry, or the rejection of this one retry.
 * @throws CommandFailure if the API rejects the body, which is the same for all refunds.
 */
async function sendRetry(
  api: Api,
  ref: RefundRef,
  { who, why, step }: RefundActionOptions,
): Promise<RefundDocument | Rejection> {
  const body = { who, why, step, bulk: true };
  const result = await sendRefundAction(api, ref, 'retry', body, { outlastsRateLimit: true }).catch(
    asRejection,
  );
  if (result instanceof Rejection && result.status === 400) throw result;
  return result;
}
