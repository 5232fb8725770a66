import {
  duplicateAdvice,
  moneyAdvice,
  overdueAdvice,
  stoppedAdvice,
  whyStuck,
} from '../../client/advice.ts';
import { compensationInstruction, hasResolve } from '../../client/instructions.ts';
import type { Reader } from '../../client/instructions.ts';
import {
  actionOf,
  actorOf,
  causeText,
  detailTexts,
  isOverdue,
  money,
  stateOf,
  STATUS_WORDS,
} from '../../client/order.ts';
import { moneyStatement } from '../../domain/money-words/money-statement.ts';
import type { NextAction } from '../../domain/payment.ts';
import type { OrderDocument, RefundDocument, StepDocument } from '../../orders/documents.ts';
import { waitingStepOf } from '../../orders/steps.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { SagaStatus } from '../../saga/model/index.ts';
import { hasCompensation } from '../../workflows/order-saga.ts';
import { indented, plain, table } from '../terminal.ts';
import type { Style, Terminal } from '../terminal.ts';
import { moneyActionLines, overpaidLines } from './account-text.ts';
import { refundLines } from './refund-text.ts';

const COLOURS: Readonly<Record<SagaStatus, Style>> = {
  processing: 'cyan',
  compensating: 'yellow',
  needs_attention: 'red',
  confirmed: 'green',
  cancelled: 'yellow',
};

export const paintedStatus = (
  { paint }: Terminal,
  {
    status,
    attention = [],
  }: Pick<OrderDocument, 'status'> & Partial<Pick<OrderDocument, 'attention'>>,
): string => paint(attention.length > 0 ? 'red' : COLOURS[status], STATUS_WORDS[status]);

/** An order as `status` shows it. */
export function orderLines(
  terminal: Terminal,
  order: OrderDocument,
  refunds: readonly RefundDocument[],
  reader?: Reader,
): readonly string[] {
  const reason = order.reason === null ? '' : `, ${plain(order.reason)}`;
  const sections = [
    table(factsOf(order)),
    table(order.steps.flatMap(stepRows).map((row) => row.map(plain))),
    duplicateLines(order),
    order.steps.flatMap(detailLines),
    order.steps.flatMap(errorLines),
    paymentActionLines(order).map(plain),
    order.steps.flatMap((step) => adviceLines(step, order, reader)),
    refundLines(terminal, refunds, [order], { reader }),
    [moneyStatement(order, refunds), ...moneyAdvice(order), ...overpaidLines(order)].map(plain),
    nextLines(order),
  ].filter((lines) => lines.length > 0);
  return [
    `${terminal.paint('bold', order.orderId)}  ${paintedStatus(terminal, order)}${reason}`,
    ...sections.flatMap((lines, index) => [...(index === 0 ? [] : ['']), ...indented(lines)]),
  ];
}

export const duplicateLines = ({ reason, failure }: OrderDocument): readonly string[] =>
  reason === 'duplicate-order' ? [plain(duplicateAdvice(failure?.firstOrderId))] : [];

function factsOf(order: OrderDocument): readonly (readonly string[])[] {
  const refunded = order.amountRefunded - (order.amountByOperator ?? 0);
  const { currency, failure, metadata, cancelRequest, dispute } = order;
  const canceller = cancelRequest?.who ?? cancelRequest?.operator;
  const by = canceller === undefined ? '' : ` by ${actorOf({ ...cancelRequest, who: canceller })}`;
  const why = cancelRequest?.cause ? `, because ${causeText(cancelRequest.cause)}` : '';
  const facts: readonly (readonly [string, string | null | undefined])[] = [
    ['needs an operator', order.attention.join(', ')],
    ['amount', money(order.amount, currency)],
    ['refunded', refunded > 0 ? money(refunded, currency) : null],
    [
      'dispute',
      dispute &&
        [dispute.status, money(dispute.amount, currency), dispute.reason, dispute.id]
          .filter(Boolean)
          .join(', '),
    ],
    ['tenant', order.tenant],
    ['user', order.userId],
    ['reference', order.reference],
    ['description', order.description],
    ['items', order.items.map(({ sku, quantity }) => `${quantity} × ${sku}`).join(', ')],
    ...Object.entries(metadata).map(
      ([key, value], index) => [index === 0 ? 'metadata' : '', `${key}=${value}`] as const,
    ),
    ['payment id', order.paymentId],
    ['decline code', failure?.declineCode],
    ['rejected by', failure?.step],
    ['code', failure?.code],
    ['unavailable', failure?.skus?.join(', ')],
    ['cancel', cancelRequest && `requested at ${cancelRequest.at}${by}${why}`],
    ['workflow', order.sagaId],
    ['created', order.createdAt],
    ['updated', order.updatedAt],
    ['Web UI', order.temporalUi],
  ];
  return facts.flatMap(([name, value]) => (value ? [[name, plain(value)]] : []));
}

function stepRows(step: StepDocument): readonly (readonly string[])[] {
  const { name, compensationState, compensationKey, compensationOutcome = '' } = step;
  return [
    [name, stateOf(step), step.key, callsOf(step.attempts)],
    ...(hasCompensation(name)
      ? [['  compensation', compensationState, compensationKey, compensationOutcome]]
      : []),
    ...(step.interventions ?? []).map((one) => [
      '',
      actionOf(one),
      `${actorOf(one)}: ${one.why}`,
      one.at,
    ]),
  ];
}

export const detailLines = (step: StepDocument): readonly string[] =>
  detailTexts(step).map(([name, text]) => plain(`${name} of ${step.name}: ${text}`));

export const errorLines = ({
  name,
  lastError,
  compensationLastError,
}: StepDocument): readonly string[] =>
  [
    ...(lastError ? [`last error of ${name}: ${lastError}`] : []),
    ...(compensationLastError
      ? [`last error of the ${name} compensation: ${compensationLastError}`]
      : []),
  ].map(plain);

export const workflowErrorLines = (error: string | undefined): readonly string[] =>
  error === undefined ? [] : [`workflow error: ${plain(error)}`];

/** What operators have said about the order's payment, or about the whole order. */
export const paymentActionLines = (order: OrderDocument): string[] =>
  moneyActionLines(order, undefined, order.steps.find(({ hold }) => hold)?.hold);

/** Why a step's compensation is stuck, and what to do about it. Undefined if it needs no operator. */
export function compensationAdvice(
  step: StepDocument,
  order: OrderDocument,
  reader?: Reader,
): string | undefined {
  const { name, compensationState, compensationLastError, hold } = step;
  const isStuck = compensationState === 'stuck' && !hasResolve(step) && !hold;
  const sentences = [
    isStuck && whyStuck(name, compensationLastError),
    compensationInstruction(step, order, reader),
  ].filter(Boolean);
  return sentences.length > 0 ? sentences.join(' ') : undefined;
}

function adviceLines(step: StepDocument, order: OrderDocument, reader?: Reader): readonly string[] {
  const advice = compensationAdvice(step, order, reader);
  return advice === undefined ? [] : [plain(`${step.name} compensation: ${advice}`)];
}

/** The row of an overdue order may still show a wait that the customer has finished. */
function nextLines(order: OrderDocument): readonly string[] {
  if (order.workflowError)
    return [...workflowErrorLines(order.workflowError), stoppedAdvice(order)];
  if (isOverdue(order)) {
    return [overdueAdvice(isFinal(order.status) ? 'refund' : 'order')];
  }
  const step = waitingStepOf(order);
  if (step === undefined) return [];
  const expiresAt = order.steps.find(({ name }) => name === step)?.expiresAt;
  return [
    ...(step === 'payment'
      ? pendingPaymentLines(order.orderId, order.nextAction)
      : [`The order waits for the service of ${plain(step)}.`]),
    ...(expiresAt ? [`The wait expires at ${plain(expiresAt)}.`] : []),
  ];
}

/**
 * What to do about a pending payment. Whoever has a client secret can pay or read the payment, so it is not shown.
 * Stripe's URL for 3-D Secure contains one.
 */
export function pendingPaymentLines(
  orderId: string,
  action: NextAction | null | undefined,
): readonly string[] {
  switch (action?.type) {
    case 'redirect':
      if (/client_secret|_secret_/.test(action.url)) {
        return [
          'The payment is pending. Send the customer to its URL, which contains the client secret:',
          `  npx order-saga status ${orderId} --json | jq -r .nextAction.url`,
        ];
      }
      return ['The payment is pending. Send the customer to:', `  ${plain(action.url)}`];
    case 'client_secret':
      return [
        'The payment is pending. Your checkout page must complete it with the client secret:',
        `  npx order-saga status ${orderId} --json | jq -r .nextAction.clientSecret`,
        'With --return-url, most payment methods give a redirect URL instead.',
      ];
    default:
      return ['The payment is pending. It waits for the customer or the payment provider.'];
  }
}

/** One line per order, for `list`. New columns go last, for scripts that count them. */
export function listLines(
  terminal: Terminal,
  orders: readonly OrderDocument[],
  withTenant: boolean,
): readonly string[] {
  const head = ['ORDER', 'STATUS', 'AMOUNT', 'USER', 'CREATED', 'REASON', 'REFERENCE'];
  return table([
    [...head, ...(withTenant ? ['TENANT'] : []), 'ATTENTION'].map((name) =>
      terminal.paint('bold', name),
    ),
    ...orders.map((order) => [
      order.orderId,
      paintedStatus(terminal, order),
      money(order.amount, order.currency),
      plain(order.userId ?? '-'),
      order.createdAt,
      plain(order.reason ?? '-'),
      plain(order.reference ?? '-'),
      ...(withTenant ? [order.tenant || '-'] : []),
      plain(order.attention.join() || '-'),
    ]),
  ]);
}

const callsOf = (attempts: number | undefined): string =>
  attempts === undefined ? '' : `${attempts} ${attempts === 1 ? 'call' : 'calls'}`;
