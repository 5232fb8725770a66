import { orderPath } from '../../client/paths.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { noteNearUsers } from './near-users.ts';
import { apiFor, ask, asRejection, callerOf, listedOrders, requireOperator } from './shop.ts';
import type { AsOperator } from './shop.ts';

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
    const { kind } = await ask(api, (shop, limits) => shop.request('/caller', limits), {
      subject: 'route',
      outlastsRateLimit: true,
    });
    if (kind === 'operator') throw needsTenant();
  }
  const redacted: string[] = [];
  const failed: { readonly orderId: string; readonly error: unknown }[] = [];
  let exitCode: ExitCode = EXIT.done;
  try {
    for await (const { orderId } of listedOrders(api, { userId, tenant })) {
      const path = `${orderPath(orderId)}/redact`;
      const failure = await ask(
        api,
        (shop, limits) => shop.request(path, { ...limits, method: 'POST' }),
        { outlastsRateLimit: true },
      ).then(() => undefined, asRejection);
      if (failure === undefined) {
        redacted.push(orderId);
        if (!terminal.json) terminal.out(`${orderId} is redacted.`);
        continue;
      }
      if (failure.status === 403) throw failure;
      exitCode = failure.exitCode;
      failed.push({ orderId, error: failure.problem });
      terminal.note(`${orderId}: ${failure.message}`);
    }
  } finally {
    const advice = failed.length > 0 ? ' Run the command again once those have finished.' : '';
    terminal.note(`${redacted.length} redacted, ${failed.length} rejected.${advice}`);
  }
  await noteNearUsers(api, userId, tenant);
  if (terminal.json) terminal.out(JSON.stringify({ redacted, failed }));
  return exitCode;
}
