import type { StepName } from '../workflows/order-saga.js';
import { AFTER_RESOLVE } from '../client/advice.js';
import { slugOf } from '../client/http.js';
import type { ApiResponse } from '../client/http.js';
import {
  apiFor,
  callApi,
  requireOperator,
  orderPath,
  failureOf,
  listedOrders,
  withinRateLimit,
} from './api.js';
import type { Api, OperatorAction } from './api.js';
import type { Context } from './command.js';
import { EXIT, usageError } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import { plain } from './terminal.js';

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
  if (all !== undefined && orderId === undefined) return retryAll(context, all, options);
  if (all === undefined && user === undefined && orderId !== undefined && step !== undefined) {
    return settle(context, 'retry', orderId, step, options);
  }
  throw usageError(
    'Name an order and a step, or --all and a step.',
    'See: order-saga ops retry --help',
  );
}

/** Retries or resolves one stuck compensation. */
export async function settle(
  context: Context,
  action: 'retry' | 'resolve',
  orderId: string,
  step: StepName,
  details: OperatorAction,
): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'operator');
  const response = await sendAction(api, action, orderId, step, details);
  if (response.status >= 400) throw failureOf(api, response);
  if (terminal.json) terminal.out(JSON.stringify(response.json));
  else {
    const { status, warning } = response.json;
    const advice =
      typeof warning === 'string'
        ? plain(warning)
        : status === 'cancelled'
          ? 'Return the money by other means.'
          : AFTER_RESOLVE;
    terminal.out(
      action === 'retry'
        ? `${orderId}: the ${step} compensation is retried now.`
        : `${orderId}: the resolve of the ${step} compensation is stored. ${advice}`,
    );
    const next = action === 'retry' ? 'watch' : 'status';
    terminal.note(`Next: npx order-saga ${next} ${orderId} --operator`);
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
  const api = await apiFor(context, 'operator');
  await requireOperator(api);
  const retried: string[] = [];
  const failed: { readonly orderId: string; readonly error: ApiResponse['json'] }[] = [];
  let exitCode: ExitCode = EXIT.done;
  try {
    const filter = {
      status: 'needs_attention',
      ...(options.user !== undefined && { userId: options.user }),
    };
    for await (const { orderId, steps } of listedOrders(api, terminal, filter)) {
      if (steps.find(({ name }) => name === step)?.compensationState !== 'stuck') continue;
      const response = await withinRateLimit(api, terminal, () =>
        sendAction(api, 'retry', orderId, step, options),
      );
      // The compensation has succeeded since it was listed, or another operator acted first.
      if (slugOf(response.json) === 'undo-not-stuck') continue;
      if (response.status < 400) {
        retried.push(orderId);
        if (!terminal.json) terminal.out(`${orderId}: the ${step} compensation is retried.`);
        continue;
      }
      const failure = failureOf(api, response);
      exitCode = failure.exitCode;
      failed.push({ orderId, error: response.json });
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
  { who, why }: OperatorAction,
): Promise<ApiResponse> =>
  callApi(api, `${orderPath(orderId)}/undo/${action}`, {
    method: 'POST',
    body: { step, why, ...(who !== undefined && { who }) },
  });
