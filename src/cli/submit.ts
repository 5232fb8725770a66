import type { NextAction } from '../domain/payment.js';
import { OUTCOME_PROBLEMS } from '../orders/responses.js';
import { slugOf } from '../client/http.js';
import { apiFor, failureOf } from './api.js';
import type { Context } from './command.js';
import { EXIT } from './exit-codes.js';
import type { ExitCode } from './exit-codes.js';
import { keyedJson, postOnce } from './keyed-request.js';
import type { KeyedOptions, KeyedResponse } from './keyed-request.js';
import { paintedStatus, pendingPaymentLines } from './order-text.js';
import { indented } from './terminal.js';
import type { Terminal } from './terminal.js';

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

const OUTCOME_SLUGS: ReadonlySet<string> = new Set(
  Object.values(OUTCOME_PROBLEMS).map(({ slug }) => slug),
);

/** `submit`: places an order, or reports the order that the key has already placed. */
export async function submit(context: Context, submission: Submission): Promise<ExitCode> {
  const { terminal } = context;
  const api = await apiFor(context, 'tenant');
  const request = { path: '/orders', body: bodyOf(submission) };
  const response = await postOnce(api, terminal, request, submission);
  const isOutcome = OUTCOME_SLUGS.has(slugOf(response.json));
  if (response.status >= 400 && !isOutcome) throw failureOf(api, response);
  if (terminal.json) terminal.out(JSON.stringify(keyedJson(response)));
  else show(terminal, response);
  if (isOutcome) return EXIT.failed;
  return response.status === 202 && submission.wait > 0 ? EXIT.unfinished : EXIT.done;
}

/** JSON leaves out the fields that are undefined. */
function bodyOf(submission: Submission): object {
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

function show(terminal: Terminal, { key, status, json, isReplayed }: KeyedResponse): void {
  const { out, note, paint } = terminal;
  const orderId = String(json['orderId']);
  const slug = slugOf(json);
  const label = paintedStatus(terminal, {
    status: status === 201 ? 'confirmed' : status === 202 ? 'processing' : 'cancelled',
  });
  out(`${paint('bold', orderId)}  ${label}${slug === '' ? '' : `, ${slug}`}`);
  if (slug !== '') {
    out(`  ${String(json['title'])}.`);
    out(`  ${String(json['detail'])}`);
  }
  out(`  key       ${key}`);
  out(`  workflow  ${String(json['sagaId'])}`);
  if (isReplayed) out('  replayed  the key was used before, so no second order was placed');
  if ('nextAction' in json) {
    const lines = pendingPaymentLines(orderId, json['nextAction'] as NextAction | null);
    for (const line of indented(lines)) out(line);
  }
  if (slug !== '') note(`Details: npx order-saga status ${orderId}`);
  note(
    status === 202
      ? `The order is still running. Next: npx order-saga watch ${orderId}`
      : `Its records: npx order-saga explain ${orderId}`,
  );
}
