/** The events that follow from the payment service's view. Triggers write those that follow from a saga's own state. */
import type { OtherRefund } from '../../domain/account/index.ts';
import { isLive } from '../../domain/refund.ts';
import { documentOfRow } from '../../orders/documents.ts';
import type { OrderDocument, RefundDocument, TemporalUi } from '../../orders/documents.ts';
import { documentOfReported, refundDocuments } from '../../orders/refund-documents.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { Announced, NewEvent } from '../../orders/store/payments.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';

interface Topic {
  readonly subject: string;
  readonly state: string;
  /** The event that this state sends, if any. */
  readonly event?: { readonly type: string; readonly data: OrderDocument | RefundDocument };
}

/** @returns an event for each subject whose state differs from the last one that was announced. */
export function moneyEvents(
  ui: TemporalUi,
  order: OrderRow,
  refunds: readonly RefundRow[],
  before: Announced,
  now: Date,
): { readonly events: readonly NewEvent[]; readonly announced: Announced } {
  const announced = { ...before };
  const events: NewEvent[] = [];
  const topics = [
    ...topicsOf(ui, order, refunds, before),
    ...correctionsOf(ui, order, refunds, before),
  ];
  for (const { subject, state, event } of topics) {
    const states = before[subject] ?? [];
    if (states.at(-1) === state) continue;
    announced[subject] = [...states, state];
    if (event === undefined) continue;
    const { type, data } = event;
    const nth = states.filter((one) => one === state).length;
    events.push({
      type,
      // A refund's events keep the IDs that the triggers give them, in case a restore has lost its row for now.
      source:
        'refundId' in data ? `${subject}:${type}` : [order.id, type, subject, state, nth].join(':'),
      body: JSON.stringify({ type, timestamp: now, data }),
    });
  }
  return { events, announced };
}

/** A failed refund that an operator settles succeeds after all. An earlier success keeps its own event. */
export function settledEvent(data: RefundDocument, now: Date): NewEvent {
  const type = 'refund.succeeded';
  return {
    type,
    source: `${data.refundId}:${type}:settled`,
    body: JSON.stringify({ type, timestamp: now, data }),
  };
}

function topicsOf(
  ui: TemporalUi,
  order: OrderRow,
  refunds: readonly RefundRow[],
  before: Announced,
): Topic[] {
  const { dispute, amountKept } = order.money;
  // oxlint-disable-next-line no-unused-vars -- a redaction would not erase it from a stored body
  const { workflowError, ...data } = documentOfRow(ui, order);
  const topics = separateRefunds(order).flatMap((reported): Topic | [] => {
    const refund = documentOfReported(order, reported);
    // The own refund that has failed with this part reports that.
    if (reported.partOf && !isLive(reported) && !(refund.refundId in before)) return [];
    // `order.cancelled` reports a compensation that has succeeded.
    const isNews =
      reported.status === 'failed' || (reported.status === 'succeeded' && !reported.isCompensation);
    return {
      subject: refund.refundId,
      state: refund.status,
      ...(isNews && { event: { type: `refund.${refund.status}`, data: refund } }),
    };
  });
  if (dispute !== null) {
    const event = { type: 'order.disputed', data };
    topics.push({ subject: 'dispute', state: `${dispute.id}:${dispute.status}`, event });
  }
  for (const { id, returnedReason } of order.payment?.view.providerRefunds ?? []) {
    const subject = `${id}:returned`;
    const event = { type: 'order.needs_attention', data };
    if (returnedReason) topics.push({ subject, state: 'returned', event });
    else if (subject in before) topics.push({ subject, state: 'none' });
  }
  topics.push(...overpaidTopics(order, before, data));
  if (amountKept === 0) return [...topics, { subject: 'money-kept', state: 'none' }];
  // A refund that was meant to clear it may have been admitted and have failed between two reads.
  const failures = refunds.filter((one) => one.status === 'cancelled' || one.failedLaterAt);
  const event = { type: 'order.needs_attention', data };
  return [...topics, { subject: 'money-kept', state: String(failures.length), event }];
}

/** One event covers all the causes that a read has added. */
function overpaidTopics({ overpaid }: OrderRow, before: Announced, data: OrderDocument): Topic[] {
  const subject = 'overpaid';
  if (overpaid.length === 0) return subject in before ? [{ subject, state: '[]' }] : [];
  const causes = overpaid.flatMap(({ cause, payments }) => payments.map((id) => `${cause}:${id}`));
  const known = JSON.parse(before[subject]?.at(-1) ?? '[]') as readonly string[];
  const isNews = causes.some((one) => !known.includes(one));
  const event = { type: 'order.needs_attention', data };
  return [{ subject, state: JSON.stringify(causes.sort()), ...(isNews && { event }) }];
}

/** Follows a refund that the provider has paid despite its rejection. A shop that got only `refund.failed` might pay again. */
function correctionsOf(
  ui: TemporalUi,
  order: OrderRow,
  refunds: readonly RefundRow[],
  before: Announced,
): Topic[] {
  const isRejected = ({ refundId }: RefundDocument): boolean =>
    refunds.some(({ id, status }) => id === refundId && status === 'cancelled') &&
    !order.settledRefunds.some((one) => one.refundId === refundId && !one.isPart);
  return refundDocuments(ui, order, refunds)
    .filter(isRejected)
    .flatMap((data) => {
      const subject = `${data.refundId}:rejected`;
      if (data.status !== 'succeeded' && !(subject in before)) return [];
      return { subject, state: data.status, event: { type: `refund.${data.status}`, data } };
    });
}

/** Leaves out a refund that a resolve may join to an open one. Otherwise two events would report the same money. */
function separateRefunds({ allocation, payment }: OrderRow): readonly OtherRefund[] {
  const joinable = new Set([...allocation.joinable.values()].flat().map(({ id }) => id));
  const statuses = new Map(payment?.view.providerRefunds.map(({ id, status }) => [id, status]));
  // An event cannot be taken back, so a status that only a call suggests waits for the next read.
  return allocation.others.filter(
    ({ id, status, partOf }) =>
      partOf !== undefined || (!joinable.has(id) && statuses.get(id) === status),
  );
}
