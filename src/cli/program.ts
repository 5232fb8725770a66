import { Command, Option } from 'commander';
import { VERSION } from '../platform/process/version.ts';
import { ALL_STEPS } from '../workflows/order-saga.ts';
import { collectItems, collectMetadata, minorUnits } from './arguments.ts';
import { operatorOption, withJson, withKey } from './command.ts';
import type { Runners } from './command.ts';
import { addEnvFileOption } from './env-file/option.ts';
import { EXIT_CODES_HELP } from './exit-codes.ts';
import { addOperatorCommands } from './operator-commands.ts';
import { addListCommands } from './orders/list-commands.ts';
import { cancel, status, watch } from './orders/orders.ts';
import type { CancelOptions, ListOptions } from './orders/orders.ts';
import { addRefundCommands } from './orders/refund-commands.ts';
import { submit } from './orders/submit.ts';
import type { Submission } from './orders/submit.ts';
import { addStandaloneCommands } from './standalone-commands.ts';
import { stepParser } from './step-argument.ts';
import { rejectSwallowedOptions } from './swallowed-options.ts';

const SERVERS_HELP = `
Set ORDER_SAGA_URL to the API's address, ORDER_SAGA_TOKEN to a tenant token, and for operator commands
ORDER_SAGA_OPERATOR_TOKEN. Commands use the stack that runs on DATA_DIR (default .data) and its first tokens,
unless DATABASE_URL or TEMPORAL_ADDRESS is set, or ORDER_SAGA_URL names another API.
Results go to standard output, everything else to standard error. NO_COLOR is respected.`;

/** Declares every command. A command with heavy dependencies imports its code in its action, to keep startup fast. */
export function createProgram({ run, runStandalone }: Runners): Command {
  const program = new Command('order-saga')
    .description('Run Order Saga, and place, refund and inspect orders.')
    .usage('<command> [options]')
    .version(VERSION, '--version', 'show the version')
    .helpOption('-h, --help', 'show help')
    .helpCommand('help [command]', 'show the help of a command')
    .addHelpText(
      'after',
      `
Examples:
  npx order-saga start                                     the whole stack, with its data in .data
  npx order-saga submit --user ada --amount 1000           an order of 1000 JPY, under a new key
  npx order-saga submit --user ada --amount 1000 --key k1  run it again to replay the response
  npx order-saga explain k1                                the records and ledger entries of this key
  npx order-saga refund ORD-0190… --amount 300             a partial refund
  npx order-saga list --attention                          the orders that need an operator
  npx order-saga doctor
${SERVERS_HELP}
${EXIT_CODES_HELP}`,
    );
  program.hook('preAction', rejectSwallowedOptions);
  const envFileWarnings = addEnvFileOption(program);
  addStandaloneCommands(program, runStandalone);

  withKey(withJson(program.command('submit')))
    .description('Place an order. Repeat it with the same key to get the same order’s outcome.')
    .requiredOption('-u, --user <id>', 'the user who places the order')
    .requiredOption(
      '-a, --amount <n>',
      'in minor units: 1999 is 19.99 EUR, 1000 is 1000 JPY',
      minorUnits(1),
    )
    .option('-c, --currency <code>', 'ISO 4217; the API’s default is JPY')
    .option('-i, --item <sku[=n]>', 'a SKU and its quantity; may be repeated', collectItems)
    .option(
      '-p, --payment-method <token>',
      'a token of the payment provider; the API’s default is pm_ok',
    )
    .option('--payment-customer <id>', 'the provider’s customer who owns a saved payment method')
    .option('--return-url <url>', 'where the customer goes after approving a pending payment')
    .option('--description <text>', 'shown with the payment at the provider')
    .option('--reference <text>', 'your own order number; it is searchable')
    .option('-m, --metadata <key=value>', 'stored with the order; may be repeated', collectMetadata)
    .addHelpText(
      'after',
      `
Examples:
  npx order-saga submit -u ada -a 1999 -c EUR -i BOOK=2 -i PEN
  npx order-saga submit -u ada -a 1000 -i SOLD-OUT       charged, out of stock, refunded: exit code 1
  npx order-saga submit -u ada -a 1000 -p pm_declined    nothing is charged: exit code 1
  npx order-saga submit -u ada -a 1000 --reference A-17 -m channel=web
  npx order-saga submit -u ada -a 1000 -p pm_requires_action   pending, with a URL to approve it: exit code 6
  npx order-saga submit -u ada -a 1000 -k k1 --wait 0    does not wait; repeat it later for the outcome

Unless payments are the demo, --currency, --item and --payment-method are required.
If no response came, run the same command with the same key. The order is placed only once.
The same key with a different order is rejected with 409 idempotency-key-reused and exit code 3.
A key whose response has expired gets 409 idempotency-key-expired, which names its order, and exit code 3.
${EXIT_CODES_HELP}`,
    )
    .action((options: Submission) => run(options, (context) => submit(context, options)));

  withJson(program.command('status'))
    .argument('<order>', 'an order id, ORD-…')
    .description('Show an order: its details, steps, errors and refunds, and where the money is.')
    .addOption(operatorOption())
    .addHelpText('after', '\nExample:\n  npx order-saga status ORD-0190… --json | jq -r .status')
    .action((order: string, options: ListOptions) =>
      run(options, (context) => status(context, order, options)),
    );

  withJson(program.command('watch'))
    .argument('<order>', 'an order id, ORD-…')
    .description('Follow an order until it ends. It reconnects if the connection is lost.')
    .addOption(operatorOption())
    .addHelpText('after', EXIT_CODES_HELP)
    .action((order: string, options: ListOptions) =>
      run(options, (context) => watch(context, order, options)),
    );

  withJson(program.command('cancel'))
    .argument('[order]', 'an order id, ORD-…')
    .description(
      'Cancel an open order and compensate its steps. For a confirmed order, use refund.',
    )
    .addOption(operatorOption())
    .option('--who <name>', 'stored with the order')
    .addOption(
      new Option('--all <step>', 'cancel every open order whose call of this step is failing')
        .choices(ALL_STEPS)
        .argParser(stepParser(ALL_STEPS)),
    )
    .option('-y, --yes', 'with --all: do not ask; required without a terminal')
    .addHelpText(
      'after',
      `
Examples:
  npx order-saga cancel ORD-0190…
  npx order-saga cancel --all payment --who ada

--all uses an operator’s token, and reaches all tenants. It shows the number of orders, and asks first.
A 429, a wait for the customer and a review are no failures. It does not wait for the orders to end.
It exits with 3 if an order was confirmed first. After ctrl-c, run the same command for the rest.`,
    )
    .action((order: string | undefined, options: CancelOptions) =>
      run(options, (context) => cancel(context, order, options)),
    );

  addListCommands(program, run);
  addRefundCommands(program, run);
  addOperatorCommands(program, run, envFileWarnings);
  return program;
}
