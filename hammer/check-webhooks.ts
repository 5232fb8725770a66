import { collect, groupBy } from './facts.js';
import { broken } from './violation.js';
import type { Rule } from './violation.js';

export const FINAL_EVENT = /^(order\.(confirmed|cancelled)|refund\.(succeeded|failed))$/;

/** What must hold for the events that the receiver got. */
export const WEBHOOK_RULES: readonly Rule[] = [
  function* everyEndIsDelivered({ orders, events }) {
    const finals = groupBy(
      events.filter(({ eventType }) => FINAL_EVENT.test(eventType)),
      ({ subject }) => subject,
    );
    for (const { orderId, document, listedRefunds } of orders.values()) {
      const ends = listedRefunds.map(
        ({ refundId, status }) => [refundId, `refund.${status}`] as const,
      );
      for (const [subject, type] of [
        [orderId, `order.${document?.status ?? ''}`] as const,
        ...ends,
      ]) {
        const received = finals.get(subject) ?? [];
        if (
          FINAL_EVENT.test(type) &&
          !received.some((one) => one.isAccepted && one.eventType === type)
        ) {
          yield broken('I19', `${type} of ${subject} was never delivered`, orderId);
        }
        const wrong = received.find(
          (one) => one.eventType !== type || !type.endsWith(`.${one.status}`),
        );
        if (wrong)
          yield broken(
            'I19',
            `${subject} ended as ${type}, and got ${wrong.eventType} with ${wrong.status}`,
            orderId,
          );
      }
    }
  },

  function* oneIdPerEvent({ events }) {
    const ids = collect(events, ({ eventType, subject, eventId }) => [
      `${eventType} of ${subject}`,
      eventId,
    ]);
    const bodies = collect(events, ({ eventId, bodyDigest }) => [eventId, bodyDigest]);
    for (const { eventType, subject, eventId, orderId } of new Map(
      events.map((one) => [one.eventId, one]),
    ).values()) {
      const name = `${eventType} of ${subject}`;
      if (ids.get(name)?.size !== 1) yield broken('I19', `${name} came under several ids`, orderId);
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
