import { moneyAdvice } from '../../client/advice.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import { actionOf, money, stateOf, verbsOf } from '../../client/order.ts';
import { isAddedStep } from '../../domain/added-steps.ts';
import { unitsInWords } from '../../domain/items.ts';
import { moneyStatement } from '../../domain/money-words/money-statement.ts';
import { returnsGoods } from '../../domain/refund.ts';
import { documentOfAction, documentOfRow, documentOfStep } from '../../orders/documents.ts';
import type { StepDocument } from '../../orders/documents.ts';
import { refundDocuments } from '../../orders/refund-documents.ts';
import { stepsOf } from '../../orders/steps.ts';
import { workflowErrorOf } from '../../orders/store/attention.ts';
import { refundStatusOf } from '../../orders/store/refund-rows.ts';
import { stepKeys } from '../../saga/model/index.ts';
import type { StepRecord } from '../../saga/model/index.ts';
import { hasCompensation, orderSaga } from '../../workflows/order-saga.ts';
import type {
  BundledStep,
  Evidence,
  RecordedCall,
  RefundEvidence,
  ServiceEvidence,
  WorkflowEvidence,
} from '../evidence/evidence.ts';
import { ledgerLines } from '../evidence/ledger-lines.ts';
import { refundStep } from '../evidence/refund-contradictions.ts';
import { byLine, overpaidLines } from '../orders/account-text.ts';
import {
  compensationAdvice,
  detailLines,
  errorLines,
  paintedStatus,
  paymentActionLines,
  workflowErrorLines,
} from '../orders/order-text.ts';
import {
  debtLines,
  paintedRefundStatus,
  refundStepAdvice,
  refundLines as listedRefundLines,
} from '../orders/refund-text.ts';
import { indented, plain, table } from '../terminal.ts';
import type { Terminal } from '../terminal.ts';

/** The documents that the API would return. */
export function factsOf({ order, refunds }: Evidence): OrderFacts {
  const ui = { namespace: '', temporalUiUrl: undefined };
  return { order: documentOfRow(ui, order), refunds: refundDocuments(ui, order, refunds) };
}

/** An order's records as text, from the idempotency record to the refunds. */
export function evidenceLines(terminal: Terminal, evidence: Evidence): readonly string[] {
  const { paint } = terminal;
  const { order, others, refunds } = evidence;
  const facts = factsOf(evidence);
  const { order: document, refunds: listed } = facts;
  const atProvider = listed.filter(({ refundId }) => !refunds.some(({ id }) => id === refundId));
  const added = document.steps.filter(({ name }) => isAddedStep(name));
  const head = (title: string): string => paint('bold', title);
  return [
    head('Idempotency record'),
    ...indented(recordLines(evidence)),
    head('Order'),
    ...indented(
      table([
        [order.id, paintedStatus(terminal, order), order.reason ?? ''],
        ...(order.attention.length > 0
          ? [['needs an operator', order.attention.join(', '), '']]
          : []),
        ['decision', order.decision ?? 'none yet', ''],
        ['amount', money(order.input.amountMinor, order.input.currency), ''],
      ]),
    ),
    ...indented(
      (order.payment ?? order.partialCapture)
        ? [moneyStatement(document, listed), ...moneyAdvice(document)].map(plain)
        : [],
    ),
    ...indented([...paymentActionLines(document), ...overpaidLines(document)].map(plain)),
    ...indented(
      others.map(
        (other) => `another order of this key: ${other.id}, ${paintedStatus(terminal, other)}`,
      ),
    ),
    head('Workflow'),
    ...indented(workflowLines(evidence)),
    head('Payment'),
    ...indented([...stepLines(evidence, facts, 'payment'), ...chargeLines(evidence)].map(plain)),
    head('Inventory'),
    ...indented(stepLines(evidence, facts, 'inventory').map(plain)),
    ...(added.length > 0 ? [head('Added steps, as the order has recorded them')] : []),
    ...indented(added.flatMap((step) => addedStepLines(step, facts)).map(plain)),
    ...(listed.length > 0 ? [head('Refunds')] : []),
    ...indented(refunds.flatMap((refund) => refundLines(terminal, evidence, refund, facts))),
    ...indented(listedRefundLines(terminal, atProvider, [document])),
  ];
}

function recordLines({ order, claims }: Evidence): readonly string[] {
  if (claims.length === 0) return ['none: the key has expired and was purged'];
  return claims.flatMap((record) => {
    const expiry =
      record.expiresAt === null ? 'not while the order is open' : time(record.expiresAt);
    const response =
      record.answerStatus === null
        ? 'none yet'
        : `${record.answerStatus}, ${record.answerBody?.length ?? 0} characters`;
    return table([
      ['key', `sha256 ${record.keyDigest}`],
      ['request', `sha256 ${record.requestHash}`],
      ['scope', `tenant ${order.input.tenant}, ${record.scope}`],
      ['state', record.status],
      ['response', response],
      [record.isExpired ? 'expired' : 'expires', expiry],
    ]);
  });
}

function workflowLines({ order, workflow, repair }: Evidence): readonly string[] {
  return [
    workflowLine(order.workflowId, workflow),
    ...(repair === undefined ? [] : [workflowLine(repair.workflowId, repair)]),
    ...workflowErrorLines(workflowErrorOf(order)),
  ];
}

function workflowLine(workflowId: string, one: WorkflowEvidence | undefined): string {
  if (one === undefined) return `${workflowId}  unknown to Temporal: not started yet, or deleted`;
  const runs = `${one.runs} ${one.runs === 1 ? 'run' : 'runs'}`;
  return `${workflowId}  ${one.type} ${one.status.toLowerCase()}, ${runs}, ${one.events} events`;
}

/** The state, key, calls and ledger entries of a step and its compensation. */
function stepLines(
  { order, ...services }: Evidence,
  facts: OrderFacts,
  name: BundledStep,
): readonly string[] {
  const steps = stepsOf(order);
  const record = steps.find((step) => step.name === name);
  const capture = name === 'payment' ? steps.find((step) => step.name === 'capture') : undefined;
  const { key, compensationKey } = stepKeys(orderSaga, order.id, name);
  const { run, compensate } = verbsOf(steps.map(documentOfStep), name);
  const service = services[name];
  const shown = facts.order.steps.find((step) => step.name === name);
  const advice = shown && compensationAdvice(shown, facts.order);
  return [
    ...table([
      callRow(service, run, stateOf(record), key),
      ...(capture ? [callRow(service, 'Capture', capture.state, capture.key)] : []),
      callRow(service, compensate, record?.compensationState ?? '', compensationKey),
    ]),
    ...(record ? operatorLines(record, advice) : []),
    ...ledgerLines(service.ledger),
  ];
}

function addedStepLines(step: StepDocument, facts: OrderFacts): readonly string[] {
  const { name, key, compensationState, compensationKey } = step;
  return [
    ...table([
      [name, stateOf(step), key],
      ...(hasCompensation(name) ? [['  compensation', compensationState, compensationKey]] : []),
    ]),
    ...detailLines(step),
    ...errorLines(step),
    ...operatorLines(step, compensationAdvice(step, facts.order)),
  ];
}

const callRow = (
  service: ServiceEvidence,
  label: string,
  state: string,
  key: string,
): readonly string[] => [label, state, key, callsInWords(service, key)];

/** What operators did about a call, and what is left for them to do. */
function operatorLines(step: StepRecord, advice: string | undefined): readonly string[] {
  return [
    ...(step.interventions ?? []).map((one) => byLine(actionOf(documentOfAction(one)), one)),
    ...(advice === undefined ? [] : [`${step.name}: ${advice}`]),
  ];
}

/** The payment as the service reports it now. */
function chargeLines({ charge, order }: Evidence): readonly string[] {
  const { state, paymentId, declineCode, nextActionType, refunds, error } = charge;
  if (error !== undefined) return [`state: not known, so not compared: ${error}`];
  if (state === undefined) return [];
  const facts = [
    state,
    paymentId && `payment id ${paymentId}`,
    declineCode && `decline code ${declineCode}`,
    charge.view?.dispute && `dispute ${charge.view.dispute.id} ${charge.view.dispute.status}`,
    nextActionType && `waits for the customer (${nextActionType})`,
  ];
  // The ledger has those that succeeded.
  const unpaid = refunds.filter(({ status }) => status !== 'succeeded');
  return [
    `state: ${facts.filter(Boolean).join(', ')}`,
    ...unpaid.map(({ refundKey, amount, status, failureCode }) => {
      const code = failureCode === undefined ? '' : `, ${failureCode}`;
      return `state: refund ${refundKey} of ${money(amount, order.input.currency)} ${status}${code}`;
    }),
  ];
}

function refundLines(
  terminal: Terminal,
  { payment, inventory }: Evidence,
  refund: RefundEvidence,
  facts: OrderFacts,
): readonly string[] {
  const shown = facts.refunds.find(({ refundId }) => refundId === refund.id);
  const adviceOf = ({ name }: StepRecord): string | undefined => {
    const step = shown?.steps.find((one) => one.name === name);
    return shown && step && refundStepAdvice(step, shown);
  };
  const { amountMinor, currency } = refund.input;
  const status = paintedRefundStatus(terminal, {
    ...shown,
    status: refundStatusOf(refund),
    needsAttention: refund.status === 'needs_attention',
  });
  const later = refund.failedLaterAt ? ' after it had succeeded' : '';
  const [repaid, restocked] = [refundStep(refund, 'refund'), refundStep(refund, 'restock')];
  const details = [
    workflowLine(refund.workflowId, refund.workflow),
    ...workflowErrorLines(workflowErrorOf(refund)),
    ...table([
      ...(amountMinor > 0 ? [callRow(payment, 'Refund', stateOf(repaid), repaid.key)] : []),
      ...(returnsGoods(refund.input)
        ? [callRow(inventory, 'Restock', restocked.state, restocked.key)]
        : []),
    ]),
    ...(shown?.replaces ? [`replaces ${shown.replaces}`] : []),
    ...(refund.items.length > 0 ? [`items: ${plain(unitsInWords(refund.items))}`] : []),
    ...[repaid, restocked].flatMap((step) => operatorLines(step, adviceOf(step))),
    ...(shown ? debtLines(shown, facts.order) : []),
  ];
  return [
    `${refund.id}  ${money(amountMinor, currency)}  ${status}${later}`,
    ...indented(details.map(plain)),
  ];
}

function callsInWords({ calls }: ServiceEvidence, key: string): string {
  if (calls === undefined) return 'calls not known';
  const own = calls.filter((call) => call.key === key);
  const effects = own.filter(({ effect }) => effect).length;
  const of = own.length === 1 ? 'call' : 'calls';
  return own.length === 0
    ? 'never called'
    : `${own.length} ${of} (${own.map(statusOf).join(', ')}), ${effects} with effect`;
}

const statusOf = ({ status }: RecordedCall): string =>
  status === null ? 'no response' : String(status);

const time = (moment: Date): string => moment.toISOString();
