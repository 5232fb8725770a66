/** The options that the subcommands of `ops` share. */
import { Option } from 'commander';
import type { Command } from 'commander';
import { minorUnits } from '../arguments.ts';
import { withJson } from '../command.ts';

/** Adds a subcommand with the options of `OperatorAction`. */
export const addAction = (ops: Command, name: string, description: string, help: string): Command =>
  withJson(ops.command(name))
    .description(description)
    .requiredOption('--why <text>', 'the reason, stored with the order')
    .option('--who <name>', 'stored beside the name of the token')
    .addHelpText('after', `\n${help}`);

export const withRefundArguments = (command: Command): Command =>
  command.argument('<order>', 'an order id, ORD-…').argument('<refund>', 'a refund id, REF-…');

/** Adds the options of `Resolve`. */
export const withResolveOptions = (command: Command): Command =>
  command
    .option('--paid-outside', 'you return the money outside the provider, such as by bank transfer')
    .option(
      '--amount <n>',
      'with --paid-outside: what "status" shows as due, in minor units; any other amount is rejected',
      minorUnits(1),
    )
    .addOption(liftHoldOption());

export const liftHoldOption = (): Option =>
  new Option(
    '--lift-hold',
    'act on a call that a resolve holds; first ask the operator of that resolve',
  );

export const idsOption = (flag: string, description: string): Option =>
  new Option(`${flag} <id>`, `${description}; may be repeated`).argParser(
    (id: string, earlier: string[] | undefined) => [...(earlier ?? []), id],
  );
