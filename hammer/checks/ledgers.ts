import type { InventoryLine } from '../journal.ts';
import { groupBy, isOfRefund, isDashboardRefund, sum } from './facts.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

/**
 * The product abandons a compensation early if its next attempt would be too late, and a service
 * can ask for a one-second wait. Compensations in the wrong order are only milliseconds apart.
 */
const EARLY_TIMEOUT_MS = 1_500;

/** What must hold for the money and the stock of orders. */
export const LEDGER_RULES: readonly Rule[] = [
  function* oneChargePerOrder({ orders }) {
    for (const { orderId, charges } of orders.values()) {
      if (charges.length > 1) yield broken('I1', `${charges.length} charges`, orderId);
    }
  },

  function* allOrNothing({ orders, changes }) {
    for (const { orderId, net, amount } of orders.values()) {
      // A dispute is in no ledger. It may have taken back the part that no compensation has.
      const dispute = changes.get(orderId)?.dispute;
      const isEmpty = net === 0 || (dispute?.hasTakenMoney === true && net === dispute.amount);
      if (!isEmpty && amount !== undefined && net !== amount) {
        yield broken('I2', `holds ${net} of ${amount}`, orderId);
      }
    }
  },

  function* statusAgreesWithMoney({ orders, reviews }) {
    for (const { orderId, net, amount, document, hasFailedCompensation } of orders.values()) {
      if (document?.status === 'confirmed' && net !== amount) {
        yield broken('I3', `confirmed for ${amount ?? '?'} and holds ${net}`, orderId);
      }
      // If the provider has failed the refund, or a dispute has ruled it out, I20 requires the order to say what it still holds.
      const isExcused = hasFailedCompensation || reviews.get(orderId)?.event === 'dispute';
      if (document?.status === 'cancelled' && net !== 0 && !isExcused) {
        yield broken('I3', `cancelled and holds ${net}`, orderId);
      }
    }
  },

  function* refundsMatchCharges({ orders }) {
    for (const { orderId, charges, refunds, refundedByStaff } of orders.values()) {
      for (const { amount, currency } of refunds) {
        const [charge] = charges;
        if (charge === undefined) yield broken('I4', `refund of ${amount} without charge`, orderId);
        else if (charge.amount !== amount + refundedByStaff || charge.currency !== currency) {
          yield broken('I4', `refund of ${amount} for a charge of ${charge.amount}`, orderId);
        }
      }
    }
  },

  function* oneCompensationPerStep({ orders }) {
    for (const { orderId, refunds, releases } of orders.values()) {
      if (refunds.length > 1) yield broken('I5', `${refunds.length} refunds`, orderId);
      if (releases.length > 1) yield broken('I5', `${releases.length} releases`, orderId);
    }
  },

  function* oneEntryPerForwardKey({ payment, inventory }) {
    const lines = [...payment, ...inventory].filter(({ kind }) => !/refund|release/.test(kind));
    // A hold shares its key with the charge or the void that follows it.
    const nameOf = ({ kind, key }: (typeof lines)[number]): string =>
      kind === 'authorize' ? `${key} (hold)` : key;
    for (const [key, all] of groupBy(lines, nameOf)) {
      if (all.length > 1) {
        const kinds = all.map(({ kind }) => kind).join(' and ');
        yield broken('I5', `${kinds} under ${key}`, all[0]?.orderId ?? '?');
      }
    }
  },

  function* keysOfSteps({ payment, inventory, byHandKeys }) {
    for (const { kind, key, orderId } of [...payment, ...inventory]) {
      if (isOfRefund({ key }) || isDashboardRefund({ key })) continue;
      const step = kind === 'reserve' || kind === 'release' ? 'inv' : 'pay';
      const wanted =
        kind === 'void'
          ? [`${orderId}:pay`, `${orderId}:inv`]
          : [
              kind === 'refund' || kind === 'release'
                ? `${orderId}:comp:${step}`
                : `${orderId}:${step}`,
            ];
      if (!wanted.includes(key) && !byHandKeys.has(key)) {
        yield broken('I5', `${kind} under ${key}`, orderId);
      }
    }
  },

  function* stockAddsUp({ inventory, stock }) {
    for (const { sku, onHand, reserved, available } of stock) {
      const held = sum(inventory.map((line) => sign(line.kind) * quantityOf(line, sku)));
      if (held !== reserved || available !== onHand - held || available < 0) {
        const detail = `ledger ${held}, reserved ${reserved}, available ${available} of ${onHand}`;
        yield { invariant: 'I6', what: `${sku}: ${detail}`, orderIds: [] };
      }
    }
  },

  function* statusAgreesWithStock({ orders }) {
    for (const { orderId, document, reserves, releases } of orders.values()) {
      const held = reserves.length - releases.length;
      if (document?.status === 'cancelled' && held !== 0) {
        yield broken('I7', `cancelled and holds ${held} reservations`, orderId);
      }
      if (document?.status === 'confirmed' && held !== 1) {
        yield broken('I7', `confirmed and holds ${held} reservations`, orderId);
      }
    }
  },

  function* noEntryWithoutOrder({ orders, payment, inventory }) {
    for (const { orderId, kind, key } of [...payment, ...inventory]) {
      if (!orders.has(orderId)) yield broken('I8', `${kind} ${key} of no client's order`, orderId);
    }
  },

  // A stuck compensation no longer blocks those of earlier steps, so it is exempt from this rule.
  function* compensatedNewestFirst({ orders, helped, attentionAfterMs }) {
    for (const { orderId, refunds, releases, reserves } of orders.values()) {
      const [refund, release, reserve] = [refunds[0], releases[0], reserves[0]];
      if (refund === undefined || release === undefined || reserve === undefined) continue;
      const [refunded, released, reserved] = [refund, release, reserve].map(timeOf) as [
        number,
        number,
        number,
      ];
      const wasStuck =
        helped.has(`${orderId} inventory`) ||
        refunded - reserved >= attentionAfterMs - EARLY_TIMEOUT_MS;
      if (released > refunded && !wasStuck) {
        yield broken('I9', `refunded ${released - refunded} ms before the release`, orderId);
      }
    }
  },

  function* nothingStaysOpen({ openPayments }) {
    for (const { orderId, payment, state } of openPayments) {
      yield broken('I16', `${payment} is still ${state}`, orderId);
    }
  },
];

const sign = (kind: InventoryLine['kind']): number => ({ reserve: 1, release: -1, void: 0 })[kind];

const quantityOf = ({ items }: InventoryLine, wanted: string): number =>
  sum(items.map(({ sku, quantity }) => (sku === wanted ? quantity : 0)));

const timeOf = ({ createdAt }: { readonly createdAt: string }): number => Date.parse(createdAt);
