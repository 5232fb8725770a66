import type { OrderDocument, ReceivedEvent, RefundDocument } from '../journal.ts';
import { collect, groupBy, hasFailedLate, isWithdrawn, MONEY_KEPT, OVERPAID } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

export const FINAL_EVENT = /^(order\.(confirmed|cancelled)|refund\.(succeeded|failed))$/;

/** What must hold for the events that the receiver got. */
export const WEBHOOK_RULES: readonly Rule[] = [
  function* everyEndIsDelivered({ orders, events }) {
    const accepted = new Set(events.filter(({ isAccepted }) => isAccepted).map(nameOf));
    for (const { orderId, document, listedRefunds, reportedRefunds } of orders.values()) {
      for (const name of document
        ? eventsOwed(document, [...listedRefunds, ...reportedRefunds])
        : []) {
        if (!accepted.has(name)) yield broken('I19', `${name} was never delivered`, orderId);
      }
    }
  },

  function* noOtherEndIsDelivered({ orders, events, changes }) {
    const finals = groupBy(
      events.filter(({ eventType }) => FINAL_EVENT.test(eventType)),
      ({ subject }) => subject,
    );
    for (const { orderId, document, listedRefunds, reportedRefunds } of orders.values()) {
      const ends = [...listedRefunds, ...reportedRefunds].map((refund) => ({
        subject: refund.refundId,
        types: [
          `refund.${refund.status}`,
          ...(hasFailedLate(changes, refund) ? ['refund.succeeded'] : []),
          ...(isWithdrawn(refund) ? ['refund.failed'] : []),
        ],
      }));
      for (const { subject, types } of [
        { subject: orderId, types: [`order.${document?.status ?? ''}`] },
        ...ends,
      ]) {
        const wrong = finals
          .get(subject)
          ?.find(
            ({ eventType, status }) =>
              !types.includes(eventType) || !eventType.endsWith(`.${status}`),
          );
        if (wrong)
          yield broken(
            'I19',
            `${subject} ended as ${types[0] ?? ''}, and got ${wrong.eventType} with ${wrong.status}`,
            orderId,
          );
      }
    }
  },

  function* noConfirmedOrderFails({ orders, events }) {
    for (const { eventType, orderId } of events) {
      if (eventType === 'order.failed' && orders.get(orderId)?.document?.status === 'confirmed')
        yield broken('I19', `${orderId} is confirmed, and got order.failed`, orderId);
    }
  },

  function* oneIdPerEvent({ orders, events }) {
    const ids = collect(events, (event) => [nameOf(event), event.eventId]);
    const bodies = collect(events, ({ eventId, bodyDigest }) => [eventId, bodyDigest]);
    for (const event of new Map(events.map((one) => [one.eventId, one])).values()) {
      const { eventId, orderId, topic } = event;
      const { listedRefunds = [], reportedRefunds = [], document } = orders.get(orderId) ?? {};
      // Each failed refund can leave the money with the shop again, and so can the end of a dispute.
      const failures = [...listedRefunds, ...reportedRefunds].filter(
        ({ status }) => status === 'failed',
      );
      // Any refund, and a dispute, can be a new cause of `overpaid`.
      const causes = topic === OVERPAID ? [...listedRefunds, ...reportedRefunds] : failures;
      const mayRecur = topic === MONEY_KEPT || topic === OVERPAID;
      const allowed = mayRecur ? causes.length + (document?.dispute ? 1 : 0) : 1;
      if ((ids.get(nameOf(event))?.size ?? 0) > allowed)
        yield broken('I19', `${nameOf(event)} came under several ids`, orderId);
      if (bodies.get(eventId)?.size !== 1)
        yield broken('I19', `${eventId} came with several bodies`, orderId);
    }
  },

  function* eventsAreSignedAndPrivate({ orders, events }) {
    for (const { eventId, orderId, tenant, isVerified } of events) {
      if (!isVerified) yield broken('I19', `${eventId} has a bad signature`, orderId);
      if (orders.get(orderId)?.tenant !== tenant) {
        yield broken('I13', `${eventId} went to ${tenant}, who has no such order`, orderId);
      }
    }
  },
];

export const nameOf = ({
  eventType,
  subject,
  topic,
}: Pick<ReceivedEvent, 'eventType' | 'subject' | 'topic'>): string =>
  `${eventType}${topic === undefined ? '' : ` (${topic})`} of ${subject}`;

/** The names of the events that must have reported an order's current state. */
export function eventsOwed(
  { orderId: subject, status, dispute, attention }: OrderDocument,
  refunds: readonly RefundDocument[],
): string[] {
  const ends = [
    { eventType: `order.${status}`, subject },
    ...refunds.map((refund) => ({
      eventType: `refund.${refund.status}`,
      subject: refund.refundId,
    })),
  ];
  return [
    ...ends.filter(({ eventType }) => FINAL_EVENT.test(eventType)),
    ...(status === 'cancelled' ? [{ eventType: 'order.failed', subject }] : []),
    ...(dispute ? [{ eventType: 'order.disputed', subject, topic: dispute.status }] : []),
    ...attention
      .filter((one) => one === MONEY_KEPT || one === OVERPAID)
      .slice(0, 1)
      .map((topic) => ({ eventType: 'order.needs_attention', subject, topic })),
  ].map(nameOf);
}
