import { Argument } from 'commander';
import type { Command } from 'commander';
import { HELP as CLIENTS_HELP } from './clients/command-line.js';
import { HELP as CONFORMANCE_HELP } from './conformance/command-line.js';
import { HELP as DEMO_HELP } from './demo/help.js';
import { ROLE_SCRIPTS, scriptUrl } from '../launcher/programs.js';
import type { ServedRole } from '../launcher/launch-options.js';
import { HELP as STRIPE_CHECK_HELP } from './stripe-check/help.js';
import type { Run } from './command.js';
import { EXIT } from './exit-codes.js';

/** Commands that are programs of their own, with their own signal handling and exit codes. */
export function addProcessCommands(program: Command, run: Run): void {
  const become = (script: string, args: readonly string[] = []): Promise<void> =>
    run({}, ({ handOver }) => {
      handOver({ script: scriptUrl(script), args });
      return Promise.resolve(EXIT.done);
    });

  program
    .command('start')
    .description('Run the whole stack on this machine, or one process of it.')
    .addArgument(
      new Argument('[process]', 'app is API and worker in one').choices(Object.keys(ROLE_SCRIPTS)),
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
    .action((role: ServedRole | undefined) =>
      become(role === undefined ? 'launcher/start' : ROLE_SCRIPTS[role]),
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
    .action(() => become('cli/migrate'));

  // These parse their own arguments.
  for (const [name, description, help] of [
    ['demo', 'Show the guarantees on a temporary stack.', DEMO_HELP],
    ['clients', 'Add, list, rotate and revoke API tokens.', CLIENTS_HELP],
    ['conformance', 'Check a service against the downstream contract.', CONFORMANCE_HELP],
    ['stripe-check', 'Check your Stripe sandbox with a test key.', STRIPE_CHECK_HELP],
  ] as const) {
    program
      .command(name)
      .description(description)
      .argument('[arguments...]')
      .allowUnknownOption()
      .configureHelp({ formatHelp: () => help })
      .action((args: string[]) => become(`cli/${name}/main`, args));
  }
}
