import type { PlaceParams, PlaceResult } from '../../client/index.ts';
import type { Context } from '../command.ts';
import { EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { indented, plain } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';
import { keyedJson, withKey } from './keyed-options.ts';
import type { KeyedOptions } from './keyed-options.ts';
import { paintedStatus, pendingPaymentLines } from './order-text.ts';
import { apiFor } from './shop.ts';

export interface Submission extends KeyedOptions {
  readonly user: string;
  /** Minor units. */
  readonly amount: number;
  readonly currency?: string;
  readonly item?: readonly { readonly sku: string; readonly quantity: number }[];
  readonly paymentMethod?: string;
  readonly paymentCustomer?: string;
  readonly returnUrl?: string;
  readonly description?: string;
  readonly reference?: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

/** `submit`: places an order, or reports the order that the key has already placed. */
export async function submit(context: Context, submission: Submission): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'tenant');
  const { key, result } = await withKey(api, submission, (shop, options) =>
    shop.orders.place(bodyOf(submission), options),
  );
  if (terminal.json) terminal.out(JSON.stringify(keyedJson(key, result)));
  else show(terminal, key, result);
  if (result.status === 'cancelled') return EXIT.failed;
  return result.status === 'processing' && submission.wait > 0 ? EXIT.unfinished : EXIT.done;
}

/** JSON leaves out the fields that are undefined. */
function bodyOf(submission: Submission): PlaceParams {
  const { user: userId, amount, currency, item: items, reference, metadata } = submission;
  const { paymentMethod, paymentCustomer, returnUrl } = submission;
  return {
    userId,
    amount,
    currency,
    items,
    paymentMethod,
    paymentCustomer,
    returnUrl,
    description: submission.description,
    reference,
    metadata,
  };
}

function show(terminal: Terminal, key: string, result: PlaceResult): void {
  const { out, note, paint } = terminal;
  const { orderId, sagaId, status, reason, nextAction = null } = result;
  const { json } = result.lastResponse;
  const label = paintedStatus(terminal, { status });
  out(`${paint('bold', orderId)}  ${label}${reason ? `, ${reason}` : ''}`);
  if (reason) {
    out(`  ${String(json['title'])}.`);
    out(`  ${String(json['detail'])}`);
  }
  if (result.step) out(`  step      ${plain(result.step)}`);
  if (result.code) out(`  code      ${plain(result.code)}`);
  out(`  key       ${key}`);
  out(`  workflow  ${sagaId}`);
  if (result.replayed) out('  replayed  the key was used before, so no second order was placed');
  // It is null if the payment is pending and the customer has nothing to do.
  if ('nextAction' in json) {
    for (const line of indented(pendingPaymentLines(orderId, nextAction))) out(line);
  }
  if (reason) note(`Details: npx order-saga status ${orderId}`);
  note(
    status === 'processing'
      ? `The order is still running. Next: npx order-saga watch ${orderId}`
      : `Its records: npx order-saga explain ${orderId}`,
  );
}
