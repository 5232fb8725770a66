import { Option } from 'commander';
import type { Command } from 'commander';
import { BEFORE_RESOLVE } from '../../client/advice.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { collectItems, minorUnits } from '../arguments.ts';
import { operatorOption, withJson, withKey } from '../command.ts';
import type { Run } from '../command.ts';
import { EXIT_CODES_HELP } from '../exit-codes.ts';
import {
  addAction,
  idsOption,
  liftHoldOption,
  withRefundArguments,
  withResolveOptions,
} from './action-options.ts';
import { resolveRefund } from './refund-actions.ts';
import type { RefundActionOptions } from './refund-actions.ts';
import { listRefunds, listStuckRefunds, refund } from './refunds.ts';
import type { RefundOptions } from './refunds.ts';
import { retryRefunds } from './retry-refunds.ts';
import type { RetryRefundOptions } from './retry-refunds.ts';
import type { AsOperator } from './shop.ts';

/** The list is not called `refunds`, because one lost letter would then refund the order. */
export function addRefundCommands(program: Command, run: Run): void {
  withKey(withJson(program.command('refund')))
    .argument('<order>', 'an order id, ORD-…')
    .description('Refund a confirmed order, fully or partly. The same key is the same refund.')
    .option('-a, --amount <n>', 'in minor units; default: all that remains', minorUnits(0))
    .option(
      '--replaces <refund>',
      'the failed refund that this one pays; the amount defaults to what that still owes',
    )
    .option('-r, --reason <text>', 'stored with the refund')
    .option(
      '--restock',
      'also return all units that are still out; with --amount 0, no money moves',
    )
    .addOption(
      new Option(
        '-i, --item <sku[=n]>',
        'restock only these units; may be repeated; needs --amount',
      )
        .argParser(collectItems)
        .implies({ restock: true }),
    )
    .option('--who <name>', 'stored with the refund')
    .addOption(operatorOption())
    .addHelpText(
      'after',
      `
Examples:
  npx order-saga refund ORD-0190… --amount 300 --reason "damaged" --key return-17
  npx order-saga refund ORD-0190… --restock --operator --who ada
  npx order-saga refund ORD-0190… --amount 800 --item BOOK=1
  npx order-saga refund ORD-0190… --replaces REF-5c1e…

If no response came, run the same command with the same key. A new key makes a second refund.
To pay a failed refund, use a new key and --replaces. Without that flag it stays owed until an operator decides.
--replaces restocks nothing. For a rejected return, "status" prints the command with its goods.
${EXIT_CODES_HELP}`,
    )
    .action((order: string, options: RefundOptions) =>
      run(options, (context) => refund(context, order, options)),
    );

  withJson(program.command('list-refunds'))
    .argument('<order>', 'an order id, ORD-…')
    .description('List the refunds of an order, oldest first.')
    .addOption(operatorOption())
    .addHelpText('after', '\nExample:\n  npx order-saga list-refunds ORD-0190…')
    .action((order: string, options: AsOperator) =>
      run(options, (context) => listRefunds(context, order, options)),
    );
}

const stepOption = (): Option =>
  new Option('--step <step>', 'default: the stuck step').choices(Object.keys(refundSaga.steps));

/** The subcommands of `ops`. */
export function addStuckRefundCommands(ops: Command, run: Run): void {
  withJson(ops.command('list-refunds'))
    .description(
      'List the refunds of all tenants that need an operator: stuck ones, and then those that are owed.',
    )
    .action((options: object) => run(options, listStuckRefunds));

  addAction(
    ops,
    'retry-refund',
    'Repeat a stuck refund now, under the same key.',
    `Examples:
  npx order-saga ops retry-refund ORD-0190… REF-5c1e… --step refund --who ada --why "the payment service is repaired"
  npx order-saga ops retry-refund --all --why "the outage is over"`,
  )
    .argument('[order]', 'an order id, ORD-…')
    .argument('[refund]', 'a refund id, REF-…')
    .addOption(stepOption())
    .option(
      '--all',
      'retry every stuck refund, for all tenants, except held ones and those that another refund may have paid',
    )
    .addOption(liftHoldOption())
    .addOption(
      idsOption('--in-addition-to', 'pay it although someone has made this refund at the provider'),
    )
    .action(
      (orderId: string | undefined, refundId: string | undefined, options: RetryRefundOptions) =>
        run(options, (context) => retryRefunds(context, orderId, refundId, options)),
    );

  const resolve = addAction(
    ops,
    'resolve-refund',
    'Stop retrying a stuck refund or restock, to settle it by other means. With --paid-outside, it also settles a refund that has failed.',
    `${BEFORE_RESOLVE}

Refunds that were made at the provider since the request count as this refund's money, unless --in-addition-to names
them. If less than the whole refund is then due, --paid-outside needs --amount. "status" prints the commands.

Examples:
  npx order-saga ops resolve-refund ORD-0190… REF-5c1e… --step refund --who ada --paid-outside --why "bank transfer"
  npx order-saga ops resolve-refund ORD-0190… REF-5c1e… --paid-outside --amount 300 --why "the rest, by bank transfer"
  npx order-saga ops resolve-refund ORD-0190… REF-5c1e… --in-addition-to re_3Nx… --why "that refund was goodwill"`,
  );
  withResolveOptions(withRefundArguments(resolve))
    .addOption(stepOption())
    .addOption(idsOption('--in-addition-to', 'this refund at the provider is other money'))
    .action((orderId: string, refundId: string, options: RefundActionOptions) =>
      run(options, (context) => resolveRefund(context, { orderId, refundId }, options)),
    );
}
