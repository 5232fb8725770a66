import { Argument, Option } from 'commander';
import type { Command } from 'commander';
import { BEFORE_RESOLVE } from '../client/advice.ts';
import { STEPS_WITH_COMPENSATION } from '../workflows/order-saga.ts';
import type { StepName } from '../workflows/order-saga.ts';
import { addAuditCommand } from './audit/command.ts';
import { addCheckoutCommands } from './checkout.ts';
import { withJson } from './command.ts';
import type { Run } from './command.ts';
import { EXIT_CODES_HELP } from './exit-codes.ts';
import type { ExplainOptions } from './explain/explain.ts';
import { addAction, liftHoldOption, withResolveOptions } from './orders/action-options.ts';
import { addDecisionCommands } from './orders/decision-commands.ts';
import { retry, retryOrResolve } from './orders/ops.ts';
import type { RetryOptions } from './orders/ops.ts';
import { addStuckRefundCommands } from './orders/refund-commands.ts';
import type { Resolve } from './orders/shop.ts';
import { stepParser } from './step-argument.ts';
import { addStockCommands } from './stock/command.ts';

const parseStep = stepParser(STEPS_WITH_COMPENSATION);

/** Adds the commands for operators, which reach the orders of all tenants. */
export function addOperatorCommands(
  program: Command,
  run: Run,
  envFileWarnings: () => readonly string[],
): void {
  withJson(program.command('explain'))
    .argument('<order|key>', 'an order id, ORD-…, or an Idempotency-Key')
    .description('Show every record of an order or a key, and check that the records agree.')
    .option('-t, --tenant <name>', 'the tenant that used the key; default: the token’s tenant')
    .addHelpText(
      'after',
      `
Compares the idempotency record, the order and its refunds in Postgres, the workflows in Temporal, the ledgers and
calls of both services, and the payment's current state. It names each contradiction, and then exits with 5.
It needs the worker's DATABASE_URL, TEMPORAL_… variables, PAYMENT_URL, PAYMENT_TOKEN, INVENTORY_URL and
INVENTORY_TOKEN. By default it uses the stack on DATA_DIR.

Examples:
  npx order-saga explain ORD-0190…
  npx order-saga explain k1 --tenant acme
  npx order-saga explain k1 --json | jq .counts
${EXIT_CODES_HELP}`,
    )
    .action((orderOrKey: string, options: ExplainOptions) =>
      run(options, async (context) =>
        (await import('./explain/explain.ts')).explain(context, orderOrKey, options),
      ),
    );

  addAuditCommand(program, run);

  withJson(program.command('doctor'))
    .description(
      'Check the servers, disks, schema, workers, schedules, clocks, Stripe, orders and refunds, and say what to do.',
    )
    .addHelpText(
      'after',
      `
Changes nothing: its test write to each database is rolled back.
Takes the same variables as explain, and TASK_QUEUE, IDEMPOTENCY_TTL_SECONDS, ORDER_CHECKS,
ORDER_STEPS and ORDER_STEP_WAIT_SECONDS, as the worker has them.
It also takes PAYMENT_PROVIDER, PAYMENT_CAPABILITIES and PAYMENT_CAPTURE, as the API has them.
To find overdue orders it needs the API's STEP_TIMEOUT_MS, STEP_DEADLINE_MS, ATTENTION_AFTER_SECONDS and
PAYMENT_ACTION_TIMEOUT_SECONDS.
It exits with 5 if a check fails. Warnings do not change the exit code.
${EXIT_CODES_HELP}`,
    )
    .action((options: object) =>
      run(options, async (context) =>
        (await import('./doctor/doctor.ts')).doctor(context, envFileWarnings()),
      ),
    );

  addCheckoutCommands(program, run);
  addStockCommands(program, run);

  const ops = program
    .command('ops')
    .description(
      'Settle stuck compensations and stuck or failed refunds, with an operator’s token.',
    );

  addAction(
    ops,
    'retry',
    'Retry a stuck compensation now, or all stuck compensations of a step. Fix the cause first.',
    `Examples:
  npx order-saga ops retry ORD-0190… payment --who ada --why "the payment service is repaired"
  npx order-saga ops retry --all payment --who ada --why "the payment service is repaired"

With --all, a rejected retry does not stop the others. The last rejection sets the exit code, 3 or 4.
After ctrl-c, run the same command to retry those that are still stuck.`,
  )
    .argument('[order]', 'an order id, ORD-…')
    .addArgument(
      new Argument('[step]', 'the step whose compensation is stuck')
        .choices(STEPS_WITH_COMPENSATION)
        .argParser(parseStep),
    )
    .addOption(
      new Option('--all <step>', 'retry every stuck compensation of this step, for all tenants')
        .choices(STEPS_WITH_COMPENSATION)
        .argParser(parseStep),
    )
    .option('-u, --user <id>', 'with --all: only orders of this user')
    .addOption(liftHoldOption())
    .action((order: string | undefined, step: StepName | undefined, options: RetryOptions) =>
      run(options, (context) => retry(context, order, step, options)),
    );

  const resolve = addAction(
    ops,
    'resolve',
    'Stop retrying a stuck compensation, or clear money-kept, to settle it by other means.',
    `${BEFORE_RESOLVE}

Example:
  npx order-saga ops resolve ORD-0190… payment --who ada --paid-outside --amount 4500 --why "bank transfer"`,
  );
  withResolveOptions(resolve)
    .argument('<order>', 'an order id, ORD-…')
    .addArgument(
      new Argument('<step>', 'the step whose compensation is stuck')
        .choices(STEPS_WITH_COMPENSATION)
        .argParser(parseStep),
    )
    .action((order: string, step: StepName, options: Resolve) =>
      run(options, (context) => retryOrResolve(context, 'resolve', order, step, options)),
    );

  addStuckRefundCommands(ops, run);
  addDecisionCommands(ops, run);
}
