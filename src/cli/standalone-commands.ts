import { Argument } from 'commander';
import type { Command } from 'commander';
import { PROCESS_SCRIPTS, scriptUrl } from '../launcher/entry-points.ts';
import type { AppProcess } from '../launcher/launch-options.ts';
import { seconds } from './arguments.ts';
import { addClientsCommand } from './clients/command.ts';
import { withJson } from './command.ts';
import type { Run } from './command.ts';
import { addConformanceCommand } from './conformance/command.ts';
import type { DemoOptions } from './demo/demo.ts';
import { EXIT } from './exit-codes.ts';
import type { StripeCheckOptions } from './stripe-check/stripe-check.ts';

/** Adds the commands that `Runners.runStandalone` runs. */
export function addStandaloneCommands(program: Command, run: Run): void {
  program
    .command('start')
    .description('Run the whole stack on this machine, or one process of it.')
    .addArgument(
      new Argument('[process]', 'app is API and worker in one').choices(
        Object.keys(PROCESS_SCRIPTS),
      ),
    )
    .addHelpText(
      'after',
      `
Without a process, it starts Postgres, Temporal, the payment and inventory services, the worker and the API, and
keeps their data in DATA_DIR (default .data). A single process takes its servers from the environment.

Examples:
  npx order-saga start
  npx order-saga start worker --env-file production.env

Exit codes: 0 stopped by a signal, 1 could not start, 2 usage error.`,
    )
    .action((role: AppProcess | undefined) =>
      run({}, async () => {
        // Importing the script runs it in this process.
        await import(scriptUrl(role === undefined ? 'launcher/start' : PROCESS_SCRIPTS[role]).href);
        return EXIT.done;
      }),
    );

  program
    .command('migrate')
    .description('Apply the database migrations, and register the search attributes.')
    .addHelpText(
      'after',
      `
Migrates each of DATABASE_URL, PAYMENT_DATABASE_URL and INVENTORY_DATABASE_URL that is set, and registers the search
attributes if TEMPORAL_ADDRESS is set. It is safe to repeat. The whole stack migrates itself when it starts.

Exit codes: 0 done, 1 failed, 2 usage error.`,
    )
    .action(() => run({}, async (context) => (await import('./migrate.ts')).migrate(context)));

  program
    .command('demo')
    .description('Show the guarantees on a temporary stack.')
    .option('--keep', 'leave the stack running until ctrl-c')
    .addHelpText(
      'after',
      `
Starts a whole stack on free ports and a temporary folder. It shows what happens to orders that are repeated, rejected
and interrupted, with the ledgers as evidence, and stops the stack. It reads the same variables as "start".
It never charges through Stripe: with PAYMENT_PROVIDER=stripe or PAYMENT_URL, it ignores your servers and DATA_DIR.

Example:
  npx order-saga demo --keep

Exit codes: 0 every count is right, 1 one is wrong or the stack did not start, 2 usage error, 130 ctrl-c.`,
    )
    .action((options: DemoOptions) =>
      run(options, async (context) => {
        const { demo } = await import('./demo/demo.ts');
        // Exits like the launcher, so that no leftover connection keeps the process alive.
        return process.exit((await demo(context, options)) || process.exitCode);
      }),
    );

  addClientsCommand(program, run);
  addConformanceCommand(program, run);

  withJson(program.command('stripe-check'))
    .description('Check your Stripe sandbox with a test key.')
    .option('--browser', 'also cancel a payment while you have its 3-D Secure page open')
    .option(
      '--patience <seconds>',
      'how long to wait for a list to catch up or a refund to fail',
      seconds,
      60,
    )
    .addHelpText(
      'after',
      `
Checks that your Stripe sandbox behaves as the payment service assumes. It reads STRIPE_SECRET_KEY, which must be a test
key, and needs no database. It makes test payments for orders named CHECK-…, disputes two, and cancels or refunds the others.
A line marked "look" asks you to compare an amount with Stripe's Dashboard.

Example:
  STRIPE_SECRET_KEY=sk_test_… npx order-saga stripe-check --browser

Exit codes: 0 no check failed, 1 a check failed, 2 a usage error, a live key, or a failed first call to Stripe.`,
    )
    .action((options: StripeCheckOptions) =>
      run(options, async (context) =>
        (await import('./stripe-check/stripe-check.ts')).stripeCheck(context, options),
      ),
    );
}
