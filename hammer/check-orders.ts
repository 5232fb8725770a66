import { bytesOf, collect, endOf, orderIdOf, ownerOf, parsed, problemOf } from './facts.js';
import type { Invoke, OrderDocument } from './journal.js';
import { broken } from './violation.js';
import type { Rule } from './violation.js';

/** What must hold for the responses and documents that clients saw. */
export const ORDER_RULES: readonly Rule[] = [
  function* oneOrderAKey({ keys }) {
    for (const { name, orderIds } of keys) {
      if (orderIds.size > 1) yield broken('I1', `${name}: ${orderIds.size} orders`, ...orderIds);
    }
  },

  function* oneSagaAnOrder({ requests }) {
    const sagas = collect(requests, ({ answer }) => {
      const { orderId, sagaId } = parsed(answer);
      return orderId !== undefined && sagaId !== undefined ? [orderId, sagaId] : undefined;
    });
    for (const [orderId, ids] of sagas) {
      if (ids.size > 1) yield broken('I1', `workflows ${[...ids].join(', ')}`, orderId);
    }
  },

  function* answersAgreeWithStatus({ requests, orders }) {
    for (const { answer, request } of requests) {
      if (request !== 'place' || answer === undefined) continue;
      const end = endOf(answer);
      const order = orders.get(orderIdOf(answer) ?? '');
      if (end === undefined || order?.document === undefined) continue;
      const { status, reason } = order.document;
      const agrees =
        end === 'confirmed'
          ? status === 'confirmed'
          : status === 'cancelled' && (PROBLEM_OF_REASON[reason ?? ''] ?? reason) === end;
      if (!agrees) {
        yield broken('I3', `returned ${end}, and is ${status} (${reason ?? '–'})`, order.orderId);
      }
    }
  },

  function* noConfirmationAgainstReason({ requests }) {
    for (const { answer, mayConfirm } of requests) {
      if (mayConfirm === false && answer?.status === 201) {
        yield broken(
          'I3',
          'confirmed an order that was declined, abandoned or sold out',
          orderIdOf(answer) ?? '?',
        );
      }
    }
  },

  function* everyOrderEnds({ orders, unfinished }) {
    for (const { orderId, status } of unfinished) {
      yield broken('I10', `still ${status} after all faults were healed`, orderId);
    }
    for (const { orderId, document } of orders.values()) {
      const isEnded = document?.status === 'confirmed' || document?.status === 'cancelled';
      if (document !== undefined && !isEnded) {
        yield broken('I10', `${document.status} at the end`, orderId);
      }
    }
  },

  function* everyKeyEnds({ keys }) {
    for (const { name, requests, orderIds } of keys) {
      const last = requests.findLast(({ intent }) => intent === ownerOf(requests));
      if (last?.answer === undefined || endOf(last.answer) === undefined) {
        const what = last?.answer?.status ?? 'no response';
        yield broken(
          'I10',
          `${name}: the last request got ${what}, which is not final`,
          ...orderIds,
        );
      }
    }
  },

  function* oneAnswerAKey({ keys }) {
    for (const { name, accepted, orderIds } of keys) {
      const answers = new Set(
        accepted.flatMap(({ answer }) =>
          answer === undefined || endOf(answer) === undefined ? [] : [bytesOf(answer)],
        ),
      );
      if (answers.size > 1) {
        yield broken('I11', `${name}: ${[...answers].join(' and ')}`, ...orderIds);
      }
      const bodies = new Set(accepted.map(({ intent }) => intent));
      if (bodies.size > 1)
        yield broken('I11', `${name}: ${bodies.size} bodies accepted`, ...orderIds);
    }
  },

  function* acknowledgedOrdersAreThere({ requests, orders }) {
    for (const { answer, request } of requests) {
      if (request !== 'place' || answer === undefined || answer.status >= 300) continue;
      const orderId = orderIdOf(answer) ?? '?';
      if (orders.get(orderId)?.status !== 200) {
        yield broken(
          'I12',
          `returned ${answer.status}, and GET says ${orders.get(orderId)?.status ?? 'nothing'}`,
          orderId,
        );
      }
    }
  },

  function* documentsSayWhatWasAsked({ orders, keys }) {
    for (const { accepted, orderIds } of keys) {
      const [request] = accepted;
      for (const orderId of orderIds) {
        const document = orders.get(orderId)?.document;
        if (request?.intent === undefined || document === undefined) continue;
        const asked = JSON.parse(request.intent) as { amount: number; userId: string };
        if (document.amount !== asked.amount || document.userId !== asked.userId) {
          const shown = `${document.userId ?? 'nobody'} for ${document.amount}`;
          yield broken(
            'I12',
            `shown as an order of ${shown}, requested by ${asked.userId} for ${asked.amount}`,
            orderId,
          );
        }
      }
    }
  },

  // A final status that a client has seen never changes.
  function* endsStay({ requests, orders }) {
    for (const { request, answer, orderId } of requests) {
      if (request !== 'read' || answer?.status !== 200 || orderId === undefined) continue;
      const { status } = JSON.parse(answer.body) as OrderDocument;
      const last = orders.get(orderId)?.document?.status;
      if (/^(confirmed|cancelled)$/.test(status) && last !== undefined && last !== status) {
        yield broken('I3', `was seen ${status}, and is ${last}`, orderId);
      }
    }
  },

  function* tenantsAreApart({ keys, orders }) {
    const owners = collect(
      keys.flatMap(({ name, orderIds }) => [...orderIds].map((orderId) => ({ name, orderId }))),
      ({ name, orderId }) => [orderId, name],
    );
    for (const [orderId, names] of owners) {
      if (names.size > 1) yield broken('I13', `given to ${[...names].join(' and ')}`, orderId);
    }
    for (const { orderId, statusForOthers } of orders.values()) {
      if (statusForOthers !== 404)
        yield broken('I13', `another tenant got ${statusForOthers}`, orderId);
    }
  },

  function* refusalsLeaveNothing({ orders, requests }) {
    for (const { request, answer } of requests) {
      if (request === 'malformed' && answer !== undefined && answer.status < 400) {
        yield broken('I14', `a malformed request got ${answer.status}`, orderIdOf(answer) ?? '?');
      }
    }
    for (const { orderId, charges, amount } of orders.values()) {
      for (const charge of charges) {
        if (amount !== undefined && charge.amount !== amount) {
          yield broken('I14', `charged ${charge.amount}, accepted ${amount}`, orderId);
        }
      }
    }
  },

  function* everyHistoryReplays({ unreplayable }) {
    for (const { run, orderId = '?', message } of unreplayable) {
      yield broken('I15', `${run} does not replay: ${message}`, orderId);
    }
  },

  function* answersOfTheContract({ requests }) {
    for (const { answer, request } of requests) {
      if (answer === undefined) continue;
      const orderId = orderIdOf(answer) ?? '?';
      if (answer.status === 500) yield broken('API', `500: ${answer.body.slice(0, 200)}`, orderId);
      if (RESPONSES[request] === undefined) continue;
      const type = problemOf(answer);
      const expected = RESPONSES[request][answer.status];
      if (expected === undefined || (expected.length > 0 && !expected.includes(type ?? ''))) {
        yield broken('API', `${request} got ${answer.status} ${type ?? ''}`, orderId);
      }
      if (answer.status === 503 && answer.headers['retry-after'] === undefined) {
        yield broken('API', '503 without Retry-After', orderId);
      }
    }
  },
];

/** The cancel reasons that a response reports under another problem type. */
const PROBLEM_OF_REASON: Readonly<Record<string, string>> = {
  'resolved-by-operator': 'order-cancelled',
  'capture-declined': 'payment-declined',
  'capture-unavailable': 'payment-unavailable',
};

/** The problem types of each status. An empty list allows any body. */
type Responses = Readonly<Record<number, readonly string[]>>;

const OF_KEYED_REQUESTS: Responses = {
  201: [],
  202: [],
  // A process that resumes after a pause can time out a request.
  408: ['request-timeout'],
  503: ['store-unavailable', 'engine-unavailable', 'overloaded'],
};

/** What a well-formed request may get. */
const RESPONSES: Partial<Record<Invoke['request'], Responses>> = {
  place: {
    ...OF_KEYED_REQUESTS,
    402: ['payment-declined', 'payment-expired'],
    409: ['request-in-progress', 'idempotency-key-reused'],
    422: ['out-of-stock', 'order-cancelled'],
    502: ['payment-unavailable', 'inventory-unavailable'],
  },
  refund: {
    ...OF_KEYED_REQUESTS,
    // A restock while money remains charged.
    400: ['validation-failed'],
    409: ['request-in-progress', 'order-not-refundable'],
    422: ['refund-exceeds-charge', 'refund-failed'],
  },
  'stripe-event': { 200: [], 408: ['request-timeout'], 503: [] },
};
