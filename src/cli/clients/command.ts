import { Argument, InvalidArgumentError, Option } from 'commander';
import type { Command } from 'commander';
import type { Client } from '../../platform/tokens/client-store.ts';
import { integer } from '../arguments.ts';
import type { Run } from '../command.ts';
import type { ClientsRequest } from './clients.ts';

interface Options {
  readonly json?: boolean;
  readonly operator?: boolean;
  readonly tenant?: string;
  readonly readOnly?: true;
  readonly all?: boolean;
  readonly overlap: number;
  readonly token?: string;
}

/** One year. */
const MAX_OVERLAP_SECONDS = 31_536_000;

const HELP = `
Manages the API's tenants and operators in Postgres, which stores only the SHA-256 of each token. A new token
is printed once, on standard output. A running API sees each change within two seconds.
The database is DATABASE_URL, or else the one of the stack that runs on DATA_DIR (default .data).

Examples:
  npx order-saga clients add acme
  npx order-saga clients add ada --operator
  npx order-saga clients add bob --operator --tenant acme --read-only
  npx order-saga clients rotate acme --overlap 3600
  npx order-saga clients revoke acme --token 0123456789ab

Exit codes: 0 success, 1 failure, 2 usage error.`;

export function addClientsCommand(program: Command, run: Run): void {
  const clients = program
    .command('clients')
    .description('Add, list, rotate and revoke API tokens.')
    .helpCommand('help [command]', 'show the help of a command')
    .addHelpText('afterAll', HELP);

  // The options belong to `clients`, so that they may also come before the subcommand.
  const json = new Option('--json', 'print one JSON value');
  const operator = new Option('--operator', 'the client is an operator, not a tenant');
  const tenant = new Option(
    '--tenant <name>',
    'for add: the operator reaches only this tenant',
  ).argParser(clientName);
  const readOnly = new Option('--read-only', 'for add: the operator cannot change anything');
  const all = new Option('--all', 'for list: include revoked and expired tokens');
  const overlap = new Option('--overlap <seconds>', 'for rotate: how long old tokens stay valid')
    .argParser(integer(0, MAX_OVERLAP_SECONDS))
    .default(0);
  const token = new Option('--token <id>', 'for revoke: only this token, as list shows it');
  for (const option of [json, operator, tenant, readOnly, all, overlap, token])
    clients.addOption(option);

  function subcommand(
    name: string,
    accepted: readonly Option[],
    requestOf: (client: Client, options: Options) => ClientsRequest,
  ): Command {
    const command = clients.command(name).configureHelp({ visibleOptions: () => [...accepted] });
    return command.action(() => {
      const given = clients.options.filter(
        (option) => clients.getOptionValueSource(option.attributeName()) === 'cli',
      );
      const foreign = given.find((option) => !accepted.includes(option));
      if (foreign !== undefined) command.error(`error: ${name} takes no --${foreign.name()}`);
      const options = clients.opts<Options>();
      // This check is not an argument parser: commander would print the value, which may be the token itself.
      if (options.token !== undefined && !/^[0-9a-f]{12}$/.test(options.token)) {
        command.error('error: --token must be an id as list shows it: 12 hexadecimal digits');
      }
      if (options.operator !== true && (options.tenant ?? options.readOnly) !== undefined) {
        command.error('error: --tenant and --read-only limit an operator: add --operator');
      }
      const kind = options.operator === true ? 'operator' : 'tenant';
      const request = requestOf({ kind, name: command.args[0] ?? '' }, options);
      return run({ ...request, json: options.json === true }, async (context) =>
        (await import('./clients.ts')).clients(context, request),
      );
    });
  }

  subcommand('add', [operator, tenant, readOnly, json], (client, { tenant, readOnly }) => ({
    name: 'add',
    client: { ...client, ...(tenant && { tenant }), ...(readOnly && { readOnly }) },
  }))
    .description('Create a client and print its token.')
    .addArgument(nameArgument());
  subcommand('list', [all, json], (_client, options) => ({
    name: 'list',
    all: options.all === true,
  })).description('List the clients and their token ids.');
  subcommand('rotate', [operator, overlap, json], (client, options) => ({
    name: 'rotate',
    client,
    overlapSeconds: options.overlap,
  }))
    .description(
      'Print a new token with the same limits. The old ones expire at once, or after --overlap.',
    )
    .addArgument(nameArgument());
  subcommand('revoke', [operator, token, json], (client, options) => ({
    name: 'revoke',
    client,
    tokenId: options.token,
  }))
    .description('Revoke all tokens of a client, or only the one in --token.')
    .addArgument(nameArgument());
}

const nameArgument = (): Argument =>
  new Argument('<name>', '1 to 64 of A-Z a-z 0-9 . _ -').argParser(clientName);

function clientName(value: string): string {
  if (/^[A-Za-z0-9._-]{1,64}$/.test(value)) return value;
  throw new InvalidArgumentError('It must be 1 to 64 of A-Z a-z 0-9 . _ -');
}
