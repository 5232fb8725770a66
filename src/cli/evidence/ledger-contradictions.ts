import { amountCapturedOf } from '../../domain/account/index.ts';
import { areSameUnits } from '../../domain/items.ts';
import { stepKeys } from '../../saga/model/index.ts';
import { keyOf, orderSaga } from '../../workflows/order-saga.ts';
import { isResolved } from './balance-contradictions.ts';
import { entriesOf } from './evidence.ts';
import type { BundledStep, Evidence, LedgerEntry, RecordedCall } from './evidence.ts';
import { hasRestockByHand, refundKeysOf } from './refund-contradictions.ts';

/** The kinds of entry in each ledger. */
export const KINDS = {
  payment: { forward: 'charge', compensation: 'refund' },
  inventory: { forward: 'reserve', compensation: 'release' },
} as const satisfies Record<BundledStep, object>;

/** The ledgers' invariants: one effect per key, only the order's keys, and the order's amount and items. */
export function ledgerContradictions(evidence: Evidence): readonly string[] {
  return [
    ...(['payment', 'inventory'] as const).flatMap((name) => [
      ...entryContradictions(evidence, name),
      ...countContradictions(evidence, name),
      ...callContradictions(evidence, name),
    ]),
    ...authorizationContradictions(evidence),
  ];
}

function entryContradictions(evidence: Evidence, name: BundledStep): readonly string[] {
  const { orderId, amountMinor, currency, items } = evidence.order.input;
  const { key, compensationKey } = stepKeys(orderSaga, orderId, name);
  // `refundContradictions` judges the keys, the amounts and the units of these.
  const laterKeys = [
    ...refundKeysOf(evidence, name),
    ...(name === 'payment' ? evidence.charge.refunds.map(({ refundKey }) => refundKey) : []),
  ];
  const { ledger } = evidence[name];
  const charged = amountCapturedOf(evidence.order, evidence.order.payment) ?? amountMinor;
  const isSplit =
    entriesOf(evidence[name], 'refund').length > 1 ||
    (evidence.charge.view?.providerRefunds.length ?? 0) > 1;
  const found: string[] = [];
  for (const entry of ledger) {
    const isCompensation = entry.kind === KINDS[name].compensation;
    const isLater = isCompensation && laterKeys.includes(entry.key);
    const expected = isCompensation ? compensationKey : key;
    // An operator who resolves a compensation may make it at the service, under a key of their own.
    const isRestockByHand = entry.kind === 'release' && hasRestockByHand(evidence);
    const isByHand = isRestockByHand || (isCompensation && isResolved(evidence, name));
    if (entry.key !== expected && !isLater && !isByHand)
      found.push(`a ${entry.kind} has the key ${entry.key}, not ${expected}`);
    if (entry.orderId !== orderId) found.push(`a ${entry.kind} is of the order ${entry.orderId}`);
    if (entry.kind === 'void') continue;
    // A compensation refunds what other refunds have left.
    const mayBePart = isCompensation && (isLater || isSplit);
    const matchesOrder =
      name === 'payment'
        ? (mayBePart || entry.amount === (entry.kind === 'authorize' ? amountMinor : charged)) &&
          entry.currency === currency
        : isLater || isRestockByHand || areSameUnits(entry.items ?? [], items);
    if (!matchesOrder)
      found.push(`a ${entry.kind} is not of what the order is of: ${sizeOf(entry)}`);
  }
  return found;
}

function countContradictions(evidence: Evidence, name: BundledStep): readonly string[] {
  const { forward, compensation } = KINDS[name];
  const count = (kind: LedgerEntry['kind']): number => entriesOf(evidence[name], kind).length;
  const found = (['authorize', forward, 'void'] as const)
    .filter((kind) => count(kind) > 1)
    .map((kind) => `there are ${count(kind)} lines of ${kind}, not one`);
  const keys = entriesOf(evidence[name], compensation).map(({ key }) => key);
  for (const key of new Set(keys)) {
    const times = keys.filter((other) => other === key).length;
    if (times > 1) found.push(`there are ${times} lines of ${compensation} under ${key}, not one`);
  }
  if (count(compensation) > 0 && count(forward) === 0)
    found.push(`there is a ${compensation} without a ${forward}`);
  if (count('void') > 0 && count(forward) > 0) {
    found.push(`there is a ${forward} under a key that was blocked`);
  }
  return found;
}

/** With manual capture an authorization comes before the charge. With automatic capture there is none. */
function authorizationContradictions({ order, payment }: Evidence): readonly string[] {
  const isAuthorized = entriesOf(payment, 'authorize').length > 0;
  if (order.input.capture !== 'manual') {
    return isAuthorized ? ['there is a hold, and the order does not use manual capture'] : [];
  }
  const isCharged = entriesOf(payment, 'charge').length > 0;
  return isCharged && !isAuthorized
    ? ['the order uses manual capture, and its charge has no hold']
    : [];
}

/** Each call that took effect must have a ledger entry. */
function callContradictions(evidence: Evidence, name: BundledStep): readonly string[] {
  const { order, charge } = evidence;
  const { key, compensationKey } = stepKeys(orderSaga, order.id, name);
  const captureKey = name === 'payment' && order.input.capture && keyOf(order.id, 'capture');
  const keys = [key, compensationKey, captureKey, ...refundKeysOf(evidence, name)];
  const { ledger, calls = [] } = evidence[name];
  const hasEntry = (call: RecordedCall): boolean =>
    ledger.some(
      (entry) =>
        entry.key === call.key ||
        (call.key === compensationKey && entry.kind === 'void') ||
        (call.key === captureKey && entry.kind === 'charge'),
    );
  // A refund that fails later loses its entry.
  const hasFailed = (call: RecordedCall): boolean =>
    (call.key === compensationKey &&
      charge.view?.providerRefunds.some(({ status }) => status === 'failed') === true) ||
    charge.refunds.some(({ refundKey, status }) => refundKey === call.key && status === 'failed') ||
    evidence.refunds.some(({ id, failedLaterAt }) => failedLaterAt && call.key.startsWith(id));
  const unexpected = calls.filter((call) => !keys.includes(call.key));
  const lost = calls.filter((call) => call.effect && !hasEntry(call) && !hasFailed(call));
  return [
    ...unexpected.map((call) => `a ${call.operation} was called with the key ${call.key}`),
    ...lost.map((call) => `a ${call.operation} took effect at ${call.at} and has no line`),
  ];
}

const sizeOf = ({ amount, currency, items }: LedgerEntry): string =>
  items === undefined ? `${amount ?? '?'} ${currency ?? '?'}` : JSON.stringify(items);
