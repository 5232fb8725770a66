import { Argument, InvalidArgumentError } from 'commander';
import type { Command } from 'commander';
import type { Body } from '../../platform/downstream/response.ts';
import { seconds } from '../arguments.ts';
import { withJson } from '../command.ts';
import type { Run } from '../command.ts';
import type { ConformanceOptions } from './request.ts';

const HELP = `
Checks a service against each clause of the contract in docs/downstream.md. The check makes real calls for
orders named CHECK-…, and compensates each order afterwards. Run it against a sandbox.

Services:
  payment    POST /charges and POST /refunds
  inventory  POST /reservations and POST /releases
  check      a service in ORDER_CHECKS; it needs only --url
  custom     a service in ORDER_STEPS; it needs only --url
  step       a step in the workflow's own code; it needs --url and each step option that is not marked optional

With payment or inventory, the step options replace the defaults, for example to use your own SKUs.
With check or custom, --step-body changes fields of the sample order, and --refused-body tests a rejection.
For custom, the path in --ledger starts at the host. A check has no ledger.
The check sends PAYMENT_TOKEN to a payment service and INVENTORY_TOKEN to an inventory service, as a bearer token.
It sends no token to any other service. OUTBOUND_PROXY applies as it does to the worker.

Examples:
  npx order-saga conformance payment --url http://127.0.0.1:3001 --capabilities pending,capture,refunds,changes
  npx order-saga conformance inventory --url http://127.0.0.1:3005 --step-body '{"items":[{"sku":"BOOK","quantity":1}]}'
  npx order-saga conformance check --url http://127.0.0.1:3004/check --refused-body '{"amount":500000}'
  npx order-saga conformance custom --url http://127.0.0.1:3003/awards --refused-body '{"userId":null}'
  npx order-saga conformance step --url http://127.0.0.1:3003 --step-path /awards --step-body '{"points":10}' \\
    --other-body '{"points":20}' --undo-path /revocations --key-member awardKey --undone revoked

Exit codes: 0 no clause is broken, 1 a clause is broken, 2 a usage error or an unreachable service.`;

export function addConformanceCommand(program: Command, run: Run): void {
  const command = withJson(program.command('conformance'))
    .description('Check a service against the downstream contract.')
    .usage('<service> [options]')
    .addArgument(
      new Argument('<service>', 'the service to check').choices([
        'payment',
        'inventory',
        'check',
        'custom',
        'step',
      ]),
    )
    .option(
      '--url <url>',
      'the service’s URL; a user:password@ in it is sent as Basic authentication; default: PAYMENT_URL or INVENTORY_URL',
      nonEmpty,
    )
    .option(
      '--patience <seconds>',
      'how long to retry a call whose outcome comes later, and to wait for the feed of changes',
      seconds,
      2,
    )
    .option(
      '--capabilities <list>',
      'also check these: none, a list of pending, capture, refunds and changes for payment, or returns for inventory; default: none with --url, otherwise PAYMENT_CAPABILITIES or INVENTORY_CAPABILITIES',
    )
    .optionsGroup('Payment options:')
    .option('--good-method <token>', 'a payment method that is charged; default: pm_ok', nonEmpty)
    .option(
      '--declined-method <token>',
      'a payment method that is declined; default: pm_declined',
      nonEmpty,
    )
    .option(
      '--pending-method <token>',
      'a payment method that waits for the customer; default: pm_requires_action',
      nonEmpty,
    )
    .optionsGroup('Step options:')
    .option('--step-path <path>', 'the path of the step, such as /awards', nonEmpty)
    .option('--step-body <json>', `its body without orderId, such as '{"points":10}'`, jsonObject)
    .option(
      '--other-body <json>',
      `the fields that differ in a second valid request, such as '{"points":20}'`,
      jsonObject,
    )
    .option('--undo-path <path>', 'the path of the compensation, such as /revocations', nonEmpty)
    .option('--key-member <field>', 'the field that holds the step key, such as awardKey', nonEmpty)
    .option(
      '--undone <outcome>',
      'the outcome of the first compensation, such as revoked; later ones return already-revoked',
      nonEmpty,
    )
    .option(
      '--refused-body <json>',
      'optional: the fields that differ in a request that the service rejects',
      jsonObject,
    )
    .option(
      '--ledger <path>',
      `optional: a path that lists one entry per effect for ?orderId=; pass '' for no ledger`,
    )
    .addHelpText('after', HELP)
    .action(
      (service: ConformanceOptions['service'], flags: Omit<ConformanceOptions, 'service'>) => {
        const options = { ...flags, service };
        return run(options, async (context) =>
          (await import('./conformance.ts')).conformance(context, options),
        );
      },
    );
  command
    .command('help', { hidden: true })
    .allowExcessArguments()
    .action(() => command.help());
}

function nonEmpty(value: string): string {
  if (value !== '') return value;
  throw new InvalidArgumentError('It must not be empty.');
}

function jsonObject(text: string): Body {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Body;
  } catch {
    // The code below reports invalid JSON.
  }
  throw new InvalidArgumentError('It must be a JSON object.');
}
