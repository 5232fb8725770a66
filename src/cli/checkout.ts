/** `pause` and `resume`. */
import type { Command } from 'commander';
import { actorOf } from '../client/order.ts';
import type { Checkout, Pause } from '../domain/checkout.ts';
import { withJson } from './command.ts';
import type { Context, Run } from './command.ts';
import { CommandFailure, EXIT } from './exit-codes.ts';
import type { ExitCode } from './exit-codes.ts';
import { apiFor, ask, Rejection } from './orders/shop.ts';
import type { OperatorAction } from './orders/shop.ts';
import { plain } from './terminal.ts';

export function addCheckoutCommands(program: Command, run: Run): void {
  withJson(program.command('pause'))
    .description('Stop taking new orders, for all tenants, until "resume".')
    .requiredOption('--why <text>', 'the reason, which every operator can read')
    .option('--who <name>', 'stored beside the name of the token')
    .addHelpText(
      'after',
      `
Example:
  npx order-saga pause --who ada --why "the inventory is down"

Needs the token of an operator of all tenants. Within two seconds, a new key gets 503 orders-paused.
Known keys, open orders, reads, cancels and refunds go on. A second pause changes nothing.`,
    )
    .action((options: OperatorAction) =>
      run(options, (context) => change(context, 'pause', { who: options.who, why: options.why })),
    );

  withJson(program.command('resume'))
    .description('Take new orders again after "pause".')
    .addHelpText(
      'after',
      `
Example:
  npx order-saga resume

Needs the token of an operator of all tenants.`,
    )
    .action((options: object) => run(options, (context) => change(context, 'resume', {})));
}

export const pauseText = (pause: Pause): string =>
  plain(`paused since ${pause.since} by ${actorOf(pause)}: ${pause.why}`);

async function change(
  context: Context,
  action: 'pause' | 'resume',
  body: object,
): Promise<ExitCode> {
  const { json, out, note } = context.terminal;
  const api = await apiFor(context, 'operator');
  const checkout = await ask(api, (shop, options) =>
    shop.request<Checkout>(`/checkout/${action}`, { ...options, method: 'POST', body }),
  ).catch((error: unknown) => {
    if (!(error instanceof Rejection) || error.status !== 404) throw error;
    throw new CommandFailure(EXIT.rejected, `The API at ${api.base} cannot ${action} (404).`, {
      todo: 'Nothing has changed. Check the address, and upgrade each API of an older release.',
    });
  });
  const { pause, warning } = checkout;
  if (json) out(JSON.stringify(checkout));
  else out(pause ? `The checkout is ${pauseText(pause)}` : 'The checkout takes orders.');
  if (warning) note(`Warning: ${plain(warning)}`);
  if (pause) note('To take orders again: npx order-saga resume');
  return EXIT.done;
}
