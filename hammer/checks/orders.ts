import type { Invoke, OrderDocument } from '../journal.ts';
import { bytesOf, collect, endOf, orderIdOf, ownerOf, parsed, problemOf } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

/** What must hold for the responses and documents that clients saw. */
export const ORDER_RULES: readonly Rule[] = [
  function* oneOrderPerKey({ keys }) {
    for (const { name, orderIds } of keys) {
      if (orderIds.size > 1) yield broken('I1', `${name}: ${orderIds.size} orders`, ...orderIds);
    }
  },

  function* oneSagaPerOrder({ requests }) {
    const sagas = collect(requests, ({ response }) => {
      const { orderId, sagaId } = parsed(response);
      return orderId !== undefined && sagaId !== undefined ? [orderId, sagaId] : undefined;
    });
    for (const [orderId, ids] of sagas) {
      if (ids.size > 1) yield broken('I1', `workflows ${[...ids].join(', ')}`, orderId);
    }
  },

  function* responsesAgreeWithStatus({ requests, orders }) {
    for (const { response, request } of requests) {
      if (request !== 'place' || response === undefined) continue;
      const end = endOf(response);
      const order = orders.get(orderIdOf(response) ?? '');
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
    for (const { response, mayConfirm } of requests) {
      if (mayConfirm === false && response?.status === 201) {
        yield broken(
          'I3',
          'confirmed an order that was declined, abandoned or sold out',
          orderIdOf(response) ?? '?',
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
      if (last?.response === undefined || endOf(last.response) === undefined) {
        const what = last?.response?.status ?? 'no response';
        yield broken(
          'I10',
          `${name}: the last request got ${what}, which is not final`,
          ...orderIds,
        );
      }
    }
  },

  function* oneResponsePerKey({ keys }) {
    for (const { name, accepted, orderIds } of keys) {
      const responses = new Set(
        accepted.flatMap(({ response }) =>
          response === undefined || endOf(response) === undefined ? [] : [bytesOf(response)],
        ),
      );
      if (responses.size > 1) {
        yield broken('I11', `${name}: ${[...responses].join(' and ')}`, ...orderIds);
      }
      const bodies = new Set(accepted.map(({ intent }) => intent));
      if (bodies.size > 1)
        yield broken('I11', `${name}: ${bodies.size} bodies accepted`, ...orderIds);
    }
  },

  function* acknowledgedOrdersExist({ requests, orders }) {
    for (const { response, request } of requests) {
      if (request !== 'place' || response === undefined || response.status >= 300) continue;
      const orderId = orderIdOf(response) ?? '?';
      if (orders.get(orderId)?.status !== 200) {
        yield broken(
          'I12',
          `returned ${response.status}, and GET says ${orders.get(orderId)?.status ?? 'nothing'}`,
          orderId,
        );
      }
    }
  },

  function* documentsMatchRequests({ orders, keys }) {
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
  function* finalStatusNeverChanges({ requests, orders }) {
    for (const { request, response, orderId } of requests) {
      if (request !== 'read' || response?.status !== 200 || orderId === undefined) continue;
      const { status } = JSON.parse(response.body) as OrderDocument;
      const last = orders.get(orderId)?.document?.status;
      if (/^(confirmed|cancelled)$/.test(status) && last !== undefined && last !== status) {
        yield broken('I3', `was seen ${status}, and is ${last}`, orderId);
      }
    }
  },

  function* tenantsAreIsolated({ keys, orders }) {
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

  function* rejectionsLeaveNothing({ orders, requests }) {
    for (const { request, response } of requests) {
      if (request === 'malformed' && response !== undefined && response.status < 400) {
        yield broken(
          'I14',
          `a malformed request got ${response.status}`,
          orderIdOf(response) ?? '?',
        );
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

  function* responsesKeepTheContract({ requests }) {
    for (const { response, request } of requests) {
      if (response === undefined) continue;
      const orderId = orderIdOf(response) ?? '?';
      if (response.status === 500)
        yield broken('API', `500: ${response.body.slice(0, 200)}`, orderId);
      if (RESPONSES[request] === undefined) continue;
      const type = problemOf(response);
      const expected = RESPONSES[request][response.status];
      if (expected === undefined || (expected.length > 0 && !expected.includes(type ?? ''))) {
        yield broken('API', `${request} got ${response.status} ${type ?? ''}`, orderId);
      }
      if (response.status === 503 && response.headers['retry-after'] === undefined) {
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

const OF_ACTIONS: Responses = {
  // A process that resumes after a pause can time out a request.
  408: ['request-timeout'],
  503: ['store-unavailable', 'engine-unavailable', 'overloaded'],
};

const OF_KEYED_REQUESTS: Responses = { ...OF_ACTIONS, 201: [], 202: [] };

/** What a well-formed request may get. */
const RESPONSES: Partial<Record<Invoke['request'], Responses>> = {
  place: {
    ...OF_KEYED_REQUESTS,
    402: ['payment-declined', 'payment-expired'],
    409: ['request-in-progress', 'idempotency-key-reused'],
    422: ['out-of-stock', 'order-cancelled', 'order-rejected'],
    502: [
      'payment-unavailable',
      'inventory-unavailable',
      'check-unavailable',
      'custom-unavailable',
    ],
  },
  refund: {
    ...OF_KEYED_REQUESTS,
    // A restock of a cancelled order that has kept money.
    400: ['validation-failed'],
    409: ['request-in-progress', 'order-not-refundable', 'order-disputed', 'refund-not-owed'],
    422: ['refund-exceeds-charge', 'restock-exceeds-order', 'refund-failed'],
  },
  'withdraw-refund': { ...OF_ACTIONS, 202: [], 409: ['refund-not-owed', 'refund-not-stuck'] },
  'stripe-event': { 200: [], 408: ['request-timeout'], 503: [] },
};
