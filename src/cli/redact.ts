import {
  apiFor,
  callApi,
  callerOf,
  failureOf,
  listedOrders,
  orderPath,
  requireOperator,
  withinRateLimit,
} from './api.js';
import type { AsOperator } from './api.js';
import type { Context } from './command.js';
import { EXIT, usageError } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';

export interface RedactOptions extends AsOperator {
  readonly user: string;
  readonly tenant?: string;
}

/** `redact`: erases a user's personal fields from each finished order. A rejection does not stop the others. */
export async function redact(context: Context, options: RedactOptions): Promise<ExitCode> {
  const { terminal } = context;
  const { user: userId, tenant, operator = false } = options;
  const needsTenant = (): Error =>
    usageError('A user ID belongs to a tenant.', 'With an operator’s token, add --tenant NAME.');
  if (operator && tenant === undefined) throw needsTenant();
  const api = await apiFor(context, callerOf(options));
  if (operator) await requireOperator(api);
  else {
    // ORDER_SAGA_TOKEN may hold an operator's token, which would reach this user ID in every tenant.
    const caller = await withinRateLimit(api, terminal, () => callApi(api, '/caller'));
    if (caller.status >= 400) throw failureOf(api, caller, 'route');
    if (caller.json['kind'] === 'operator') throw needsTenant();
  }
  const redacted: string[] = [];
  const failed: { readonly orderId: string; readonly error: unknown }[] = [];
  let exitCode: ExitCode = EXIT.done;
  try {
    for await (const { orderId } of listedOrders(api, terminal, {
      userId,
      ...(tenant !== undefined && { tenant }),
    })) {
      const response = await withinRateLimit(api, terminal, () =>
        callApi(api, `${orderPath(orderId)}/redact`, { method: 'POST' }),
      );
      if (response.status < 400) {
        redacted.push(orderId);
        if (!terminal.json) terminal.out(`${orderId} is redacted.`);
        continue;
      }
      const failure = failureOf(api, response);
      if (response.status === 403) throw failure;
      exitCode = failure.exitCode;
      failed.push({ orderId, error: response.json });
      terminal.note(`${orderId}: ${failure.message}`);
    }
  } finally {
    const advice = failed.length > 0 ? ' Run the command again once those have finished.' : '';
    terminal.note(`${redacted.length} redacted, ${failed.length} rejected.${advice}`);
  }
  if (terminal.json) terminal.out(JSON.stringify({ redacted, failed }));
  return exitCode;
}
