import type { Command } from 'commander';
import type { Run } from '../command.ts';
import { addAction, idsOption, liftHoldOption, withRefundArguments } from './action-options.ts';
import { acknowledge, decideRefund, withdrawRefund } from './decisions.ts';
import type { AcknowledgeOptions, DecideOptions } from './decisions.ts';
import type { OperatorAction } from './shop.ts';

/** The subcommands of `ops` that say what is owed, and move no money. */
export function addDecisionCommands(ops: Command, run: Run): void {
  withRefundArguments(
    addAction(
      ops,
      'withdraw-refund',
      'Withdraw a stuck or failed refund that is not owed.',
      `A stuck refund fails with the code "withdrawn" once its call is known not to have paid. It restocks nothing, and its
amount and units are free again. If its call has paid, it succeeds instead. If it replaces a failed refund, that is
owed again. A failed refund stops being owed, and the goods of a rejected return go back to the order, and will ship.
You cannot reverse a withdrawal. For goods that did come back, use "refund --amount 0 --restock".

Example:
  npx order-saga ops withdraw-refund ORD-0190… REF-5c1e… --who ada --why "it was requested twice"`,
    ),
  )
    .addOption(liftHoldOption())
    .action((orderId: string, refundId: string, options: OperatorAction) =>
      run(options, (context) => withdrawRefund(context, { orderId, refundId }, options)),
    );

  withRefundArguments(
    addAction(
      ops,
      'decide-refund',
      'Say whether later refunds have paid a failed one.',
      `A later refund without --replaces never pays a failed one by itself. "status" names the refunds to decide about: by
their REF-… id, or by the provider's id if they were made in its dashboard. You cannot reverse a decision.

Examples:
  npx order-saga ops decide-refund ORD-0190… REF-5c1e… --paid-by re_3Nx… --who ada --why "support refunded it again"
  npx order-saga ops decide-refund ORD-0190… REF-5c1e… --in-addition-to REF-77b0… --why "that was a returned item"`,
    ),
  )
    .addOption(idsOption('--paid-by', 'this refund was meant as the failed one’s money'))
    .addOption(idsOption('--in-addition-to', 'this refund is other money, so the debt stays'))
    .action((orderId: string, refundId: string, options: DecideOptions) =>
      run(options, (context) => decideRefund(context, { orderId, refundId }, options)),
    );

  addAction(
    ops,
    'acknowledge',
    'Clear the attention overpaid or restock-due, once you have looked into it.',
    `It changes no amount and no stock. A new cause raises the attention again.

Examples:
  npx order-saga ops acknowledge ORD-0190… --who ada --why "the customer has paid it back"
  npx order-saga ops acknowledge ORD-0190… --refund REF-5c1e… --why "the customer keeps the lamp"`,
  )
    .argument('<order>', 'an order id, ORD-…')
    .option('--refund <refund>', 'the rejected return whose goods are not restocked, and may ship')
    .action((orderId: string, options: AcknowledgeOptions) =>
      run(options, (context) => acknowledge(context, orderId, options)),
    );
}
