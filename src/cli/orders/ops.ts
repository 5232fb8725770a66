import { slugOf } from '../../client/errors.ts';
import type { ApiResponse } from '../../client/index.ts';
import { compensationInstruction } from '../../client/instructions.ts';
import { orderPath } from '../../client/paths.ts';
import type { StepName } from '../../workflows/order-saga.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { isOwnResolve, printOutcome, toldOfCall, toldOfDebt } from './after-action.ts';
import {
  apiFor,
  ask,
  asRejection,
  listedOrders,
  requireOperator,
  requireOutsideForAmount,
} from './shop.ts';
import type { Api, AskOptions, OperatorAction, Resolve } from './shop.ts';

export interface RetryOptions extends OperatorAction {
  /** Retries this step's stuck compensations in all orders. */
  readonly all?: StepName;
  /** Limits `all` to this user's orders. */
  readonly user?: string;
}

/** `ops retry`: retries one stuck compensation, or all of a step. */
export async function retry(
  context: Context,
  orderId: string | undefined,
  step: StepName | undefined,
  options: RetryOptions,
): Promise<ExitCode> {
  const { all, user } = options;
  if (all !== undefined && options.liftHold)
    throw usageError('--lift-hold is for one order, and not for --all.');
  if (all !== undefined && orderId === undefined) return retryAll(context, all, options);
  if (all === undefined && user === undefined && orderId !== undefined && step !== undefined) {
    return retryOrResolve(context, 'retry', orderId, step, options);
  }
  throw usageError(
    'Name an order and a step, or --all and a step.',
    'See: order-saga ops retry --help',
  );
}

/** Retries or resolves one stuck compensation. */
export async function retryOrResolve(
  context: Context,
  action: 'retry' | 'resolve',
  orderId: string,
  step: StepName,
  details: Resolve,
): Promise<ExitCode> {
  const { terminal } = context;
  requireOutsideForAmount(details);
  const api = await apiFor(context, 'operator');
  const accepted = await sendAction(api, action, orderId, step, details);
  if (terminal.json) terminal.out(JSON.stringify(accepted));
  else if (action === 'retry') {
    terminal.out(`${orderId}: the ${step} compensation is retried now.`);
    terminal.note(`Next: npx order-saga watch ${orderId} --operator`);
  } else {
    terminal.out(`${orderId}: the resolve of the ${step} compensation is stored.`);
    await printOutcome(api, orderId, ({ order }) => {
      const resolved = order.steps.find(({ name }) => name === step);
      return resolved && step !== 'payment'
        ? toldOfCall(resolved.compensationState, compensationInstruction(resolved, order))
        : toldOfDebt(order, undefined, isOwnResolve(details, resolved));
    });
  }
  return EXIT.done;
}

/**
 * Retries one at a time, to avoid overloading a service that has just recovered. A rejection does not stop the others.
 */
async function retryAll(
  context: Context,
  step: StepName,
  options: RetryOptions,
): Promise<ExitCode> {
  const { terminal } = context;
  const { user } = options;
  const api = await apiFor(context, 'operator');
  await requireOperator(api);
  const retried: string[] = [];
  const failed: { readonly orderId: string; readonly error: unknown }[] = [];
  let exitCode: ExitCode = EXIT.done;
  try {
    const filter = {
      status: 'needs_attention',
      ...(user !== undefined && { userId: user }),
    } as const;
    for await (const { orderId, steps } of listedOrders(api, filter)) {
      const stuck = steps.find(({ name }) => name === step);
      if (stuck?.compensationState !== 'stuck') continue;
      if (stuck.hold) {
        terminal.note(`${orderId}: skipped, because a resolve holds it.`);
        continue;
      }
      const failure = await sendAction(api, 'retry', orderId, step, options, {
        outlastsRateLimit: true,
      }).then(() => undefined, asRejection);
      if (failure === undefined) {
        retried.push(orderId);
        if (!terminal.json) terminal.out(`${orderId}: the ${step} compensation is retried.`);
        continue;
      }
      // The compensation has succeeded since it was listed, or another operator acted first.
      if (slugOf(failure.problem ?? {}) === 'undo-not-stuck') continue;
      exitCode = failure.exitCode;
      failed.push({ orderId, error: failure.problem });
      terminal.note(`${orderId}: ${failure.message}`);
    }
  } finally {
    terminal.note(`${retried.length} retried, ${failed.length} rejected.`);
  }
  if (terminal.json) terminal.out(JSON.stringify({ retried, failed }));
  return exitCode;
}

const sendAction = (
  api: Api,
  action: 'retry' | 'resolve',
  orderId: string,
  step: StepName,
  { who, why, paidOutside, amount, liftHold }: Resolve,
  how?: AskOptions,
): Promise<ApiResponse['json']> =>
  ask(
    api,
    (shop, options) =>
      shop.request(`${orderPath(orderId)}/undo/${action}`, {
        ...options,
        method: 'POST',
        body: { step, why, who, paidOutside, amount, liftHold },
      }),
    how,
  );
