import type { OrderItem } from '../../domain/order.js';
import { stepKeys } from '../../saga/common/index.js';
import { keyOf, orderSaga } from '../../workflows/order-saga.js';
import { entriesOf } from './evidence.js';
import type { BookedStep, Evidence, LedgerLine, SeenCall } from './evidence.js';
import { refundKeysOf } from './refund-contradictions.js';

const KINDS = {
  payment: { forward: 'charge', undo: 'refund' },
  inventory: { forward: 'reserve', undo: 'release' },
} as const satisfies Record<BookedStep, object>;

/** What must hold of the ledgers at any moment: one effect a key, under our keys, of the order's own size. */
export function ledgerContradictions(evidence: Evidence): readonly string[] {
  return [
    ...(['payment', 'inventory'] as const).flatMap((name) => [
      ...entryContradictions(evidence, name),
      ...countContradictions(evidence, name),
      ...callContradictions(evidence, name),
    ]),
    ...holdContradictions(evidence),
  ];
}

function entryContradictions(evidence: Evidence, name: BookedStep): readonly string[] {
  const { orderId, amountMinor, currency, items } = evidence.order.input;
  const { key, compensationKey } = stepKeys(orderSaga, orderId, name);
  // `refundContradictions` judges the keys and the amounts of these.
  const laterKeys = [
    ...refundKeysOf(evidence, name),
    ...(name === 'payment' ? evidence.charge.refunds.map(({ refundKey }) => refundKey) : []),
  ];
  const { ledger } = evidence[name];
  const isSplit = entriesOf(evidence[name], 'refund').length > 1;
  const found: string[] = [];
  for (const line of ledger) {
    const isUndo = line.kind === KINDS[name].undo;
    const isLater = isUndo && laterKeys.includes(line.key);
    const expected = isUndo ? compensationKey : key;
    if (line.key !== expected && !isLater)
      found.push(`a ${line.kind} has the key ${line.key}, not ${expected}`);
    if (line.orderId !== orderId) found.push(`a ${line.kind} is of the order ${line.orderId}`);
    if (line.kind === 'void') continue;
    // A compensation refunds what other refunds have left.
    const mayBePart = isUndo && (isLater || isSplit);
    const isItsSize =
      name === 'payment'
        ? (mayBePart || line.amount === amountMinor) && line.currency === currency
        : sameItems(line.items ?? [], items);
    if (!isItsSize) found.push(`a ${line.kind} is not of what the order is of: ${sizeOf(line)}`);
  }
  return found;
}

function countContradictions(evidence: Evidence, name: BookedStep): readonly string[] {
  const { forward, undo } = KINDS[name];
  const count = (kind: LedgerLine['kind']): number => entriesOf(evidence[name], kind).length;
  const found = (['authorize', forward, 'release', 'void'] as const)
    .filter((kind) => count(kind) > 1)
    .map((kind) => `there are ${count(kind)} lines of ${kind}, not one`);
  const refundKeys = entriesOf(evidence[name], 'refund').map(({ key }) => key);
  for (const key of new Set(refundKeys)) {
    const times = refundKeys.filter((other) => other === key).length;
    if (times > 1) found.push(`there are ${times} lines of refund under ${key}, not one`);
  }
  if (count(undo) > 0 && count(forward) === 0)
    found.push(`there is a ${undo} without a ${forward}`);
  if (count('void') > 0 && count(forward) > 0) {
    found.push(`there is a ${forward} under a key that was blocked`);
  }
  return found;
}

/** With manual capture a hold comes before the charge. With automatic capture there is none. */
function holdContradictions({ order, payment }: Evidence): readonly string[] {
  const hasHold = entriesOf(payment, 'authorize').length > 0;
  if (order.input.capture !== 'manual') {
    return hasHold ? ['there is a hold, and the order does not use manual capture'] : [];
  }
  const isCharged = entriesOf(payment, 'charge').length > 0;
  return isCharged && !hasHold ? ['the order uses manual capture, and its charge has no hold'] : [];
}

/** A service counts the calls that took effect: each must have left a line. */
function callContradictions(evidence: Evidence, name: BookedStep): readonly string[] {
  const { order, charge } = evidence;
  const { key, compensationKey } = stepKeys(orderSaga, order.id, name);
  const captureKey = name === 'payment' && order.input.capture && keyOf(order.id, 'capture');
  const keys = [key, compensationKey, captureKey, ...refundKeysOf(evidence, name)];
  const { ledger, calls = [] } = evidence[name];
  const hasLine = (call: SeenCall): boolean =>
    ledger.some(
      (line) =>
        line.key === call.key ||
        (call.key === compensationKey && line.kind === 'void') ||
        (call.key === captureKey && line.kind === 'charge'),
    );
  // A refund that fails later loses its line.
  const hasFailed = (call: SeenCall): boolean =>
    charge.refunds.some(({ refundKey, status }) => refundKey === call.key && status === 'failed') ||
    evidence.refunds.some(({ id, hasFailedLater }) => hasFailedLater && call.key.startsWith(id));
  const strangers = calls.filter((call) => !keys.includes(call.key));
  const lost = calls.filter((call) => call.effect && !hasLine(call) && !hasFailed(call));
  return [
    ...strangers.map((call) => `a ${call.operation} was called with the key ${call.key}`),
    ...lost.map((call) => `a ${call.operation} took effect at ${call.at} and has no line`),
  ];
}

const sizeOf = ({ amount, currency, items }: LedgerLine): string =>
  items === undefined ? `${amount ?? '?'} ${currency ?? '?'}` : JSON.stringify(items);

function sameItems(one: readonly OrderItem[], other: readonly OrderItem[]): boolean {
  const sorted = (items: readonly OrderItem[]): string =>
    JSON.stringify(items.map(({ sku, quantity }) => [sku, quantity]).sort());
  return sorted(one) === sorted(other);
}
