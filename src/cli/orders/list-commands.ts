import { Option } from 'commander';
import type { Command } from 'commander';
import { SAGA_STATUSES } from '../../saga/model/index.ts';
import { integer } from '../arguments.ts';
import { operatorOption, withJson } from '../command.ts';
import type { Run } from '../command.ts';
import { list } from './orders.ts';
import type { ListOptions } from './orders.ts';
import { redact } from './redact.ts';
import type { RedactOptions } from './redact.ts';

/** Adds the commands that select many orders. */
export function addListCommands(program: Command, run: Run): void {
  withFilters(program.command('list'))
    .description('List orders, newest first. --operator alone lists those that need an operator.')
    .option('-q, --search <text>', 'an exact order id, reference, user id or idempotency key')
    .addHelpText(
      'after',
      `
Examples:
  npx order-saga list --status cancelled --user ada --limit 5
  npx order-saga list --operator --search A-17
  npx order-saga list --tenant acme --created-from 2026-01-01 --created-to 2026-01-31`,
    )
    .action((options: ListOptions) => run(options, (context) => list(context, options)));

  withFilters(program.command('search'))
    .argument('<text>', 'as a customer or a colleague gave it')
    .description('Find orders by a part of their reference or user id, or by another id.')
    .addHelpText(
      'after',
      `
It matches any part of a reference or user id (3 characters or more), the end of an order id (8 or more), the payment
id, a refund's id (also the provider's), the idempotency key and a metadata value. It ignores case, outer spaces and a
leading #.

Example:
  npx order-saga search jo.doe@example.com --operator`,
    )
    .action((text: string, options: ListOptions) =>
      run(options, (context) => list(context, options, text)),
    );

  withJson(program.command('redact'))
    .description('Permanently erase a user’s personal fields from their finished orders.')
    .requiredOption('-u, --user <id>', 'the exact user id')
    .addOption(tenantOption())
    .addOption(operatorOption())
    .addHelpText(
      'after',
      '\nIt exits with 3 if an order is not finished. Run it again later for that order.',
    )
    .action((options: RedactOptions) => run(options, (context) => redact(context, options)));
}

const tenantOption = (): Option =>
  new Option('-t, --tenant <name>', 'only orders of this tenant; implies --operator').implies({
    operator: true,
  });

const withFilters = (command: Command): Command =>
  withJson(command)
    .addOption(
      new Option('-s, --status <status>', 'only orders with this status').choices([
        ...SAGA_STATUSES,
        'all',
      ]),
    )
    .option('--attention', 'only orders that need an operator')
    .option('-u, --user <id>', 'only orders of this user')
    .option('--reference <text>', 'your own order number')
    .option('--created-from <time>', 'inclusive: 2026-01-31 (UTC) or 2026-01-31T09:30:00Z')
    .option('--created-to <time>', 'inclusive, in the same form')
    .option('--changed-from <time>', 'only orders placed, changed, refunded or disputed since then')
    .addOption(tenantOption())
    .option('-l, --limit <n>', 'the page size', integer(1, 100), 20)
    .option('--cursor <cursor>', 'the previous page’s nextCursor, with the same filters')
    .addOption(operatorOption());
