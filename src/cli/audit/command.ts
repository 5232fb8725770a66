import { Option } from 'commander';
import type { Command } from 'commander';
import { integer } from '../arguments.ts';
import { withJson } from '../command.ts';
import type { Run } from '../command.ts';
import { EXIT_CODES_HELP } from '../exit-codes.ts';
import { DEFAULT_RATE } from './options.ts';
import type { AuditOptions } from './options.ts';
import { dayOrTime, timeZone } from './period.ts';

const HELP = `
Compares each order that was placed, refunded, disputed or resolved in the period with both services and the
provider. It also finds the provider's payments that have no order. It prints each difference and the totals per currency,
and exits with 5 if there is a difference. It needs the worker's DATABASE_URL, PAYMENT_URL, PAYMENT_TOKEN, INVENTORY_URL
and INVENTORY_TOKEN. By default it uses the stack on DATA_DIR.

In the totals, "refunded" leaves out what an operator paid by other means, and "disputed" counts open and lost disputes.
A payment without an order is in no total. Finding one needs GET /provider/payments of the payment service.
If that service cannot read the provider, its ledger counts instead.

With --movements, it compares nothing. It writes each charge, refund, later failure, dispute and payment outside of the
period, and prints their totals per currency. That needs only DATABASE_URL.

Examples:
  npx order-saga audit
  npx order-saga audit --from 2026-01-01 --to 2026-01-31 --csv january.csv
  npx order-saga audit --from 2026-01-01 --to 2026-01-31 --movements january-movements.csv
  npx order-saga audit --tenant acme --json | jq .totals
${EXIT_CODES_HELP}`;

export function addAuditCommand(program: Command, run: Run): void {
  withJson(program.command('audit'))
    .description('Check that the orders of a period agree with both services and the provider.')
    .option(
      '--from <date>',
      'inclusive: 2026-01-31 or 2026-01-31T09:30:00Z; default: today',
      dayOrTime,
    )
    .option('--to <date>', 'inclusive, in the same form; default: today', dayOrTime)
    .option(
      '--time-zone <name>',
      'of the dates and of today, such as Asia/Tokyo; default: UTC',
      timeZone,
    )
    .option('-t, --tenant <name>', 'only orders of this tenant; default: all tenants')
    .option('--csv <file>', 'also write one row per order to this file')
    .option(
      '--rate <n>',
      `the most charges to read per second; default: ${DEFAULT_RATE} if the payment service has a provider`,
      integer(1, 10_000),
    )
    .addOption(
      new Option(
        '--movements <file>',
        'write one dated row per movement of money to this file, in place of the comparison',
      ).conflicts(['csv', 'rate']),
    )
    .addHelpText('after', HELP)
    .action((options: AuditOptions) =>
      run(options, async (context) =>
        options.movements === undefined
          ? (await import('./audit.ts')).audit(context, options)
          : (await import('./movement-report.ts')).exportMovements(
              context,
              options.movements,
              options,
            ),
      ),
    );
}
