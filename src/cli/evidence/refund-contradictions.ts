import { areSameUnits, totalUnits, unitsInWords, withoutUnits } from '../../domain/items.ts';
import { returnsGoods } from '../../domain/refund.ts';
import { refundStatusOf, toOwnRefund } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { stepKeys } from '../../saga/model/index.ts';
import type { StepRecord } from '../../saga/model/index.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { entriesOf, totalOf } from './evidence.ts';
import type { BundledStep, Evidence } from './evidence.ts';
import { isMirrored } from './mirror-contradictions.ts';

/** A refund's row has no steps until it waits, gets stuck or ends. */
export const refundStep = ({ id, steps }: RefundRow, name: 'refund' | 'restock'): StepRecord =>
  steps?.find((step) => step.name === name) ?? {
    name,
    ...stepKeys(refundSaga, id, name),
    state: 'pending',
    compensationState: 'none',
  };

/** The keys under which an order's refunds may call a service. */
export const refundKeysOf = ({ refunds }: Evidence, service: BundledStep): readonly string[] =>
  service === 'payment'
    ? refunds.map((refund) => refundStep(refund, 'refund').key)
    : refunds.filter(({ input }) => input.restock).map((one) => refundStep(one, 'restock').key);

/** Compares an order's refunds with the ledgers and with what the payment service reports. */
export function refundContradictions(evidence: Evidence): readonly string[] {
  return [
    ...evidence.refunds.flatMap((refund) => [
      ...moneyContradictions(evidence, refund),
      ...restockContradictions(evidence, refund),
    ]),
    ...totalContradictions(evidence),
    ...unitContradictions(evidence),
    ...unknownRefundContradictions(evidence),
  ];
}

function moneyContradictions({ payment, charge }: Evidence, refund: RefundRow): readonly string[] {
  const { key, state } = refundStep(refund, 'refund');
  const { amountMinor } = refund.input;
  const status = refundStatusOf(refund);
  const entry = entriesOf(payment, 'refund').find((one) => one.key === key);
  const reported = charge.refunds.find(({ refundKey }) => refundKey === key);
  const subject = `the refund ${refund.id}`;
  if (entry !== undefined && entry.amount !== amountMinor) {
    return [`${subject} is of ${amountMinor}, and its ledger entry of ${entry.amount ?? '?'}`];
  }
  if (amountMinor === 0) return [];
  if (status === 'failed') {
    const { isWithdrawn } = toOwnRefund(refund);
    const ended = `${subject} ${isWithdrawn ? 'was withdrawn' : 'has failed'}`;
    if (entry !== undefined) return [`${ended} and has a ledger entry`];
    if (reported === undefined || reported.status === 'failed') return [];
    // A service lists a call without a result as pending, and a resolved or withdrawn call never gets one.
    const isUnsent = charge.view?.providerRefunds.every(({ refundKey }) => refundKey !== key);
    if ((state === 'resolved' || isWithdrawn) && reported.status === 'pending' && isUnsent)
      return [];
    return [`${ended}, and the payment service reports it as ${reported.status}`];
  }
  // An operator returns a resolved refund by other means, and may have done so for one whose result is lost.
  if (state === 'resolved' || state === 'unknown') return [];
  if (status === 'pending' && state !== 'done') return [];
  if (reported?.status === 'failed') {
    const code = reported.failureCode === undefined ? '' : ` (${reported.failureCode})`;
    return [`${subject} has succeeded, and the payment service reports it as failed${code}`];
  }
  return entry === undefined ? [`${subject} has succeeded and has no ledger entry`] : [];
}

function restockContradictions(
  { order, inventory }: Evidence,
  refund: RefundRow,
): readonly string[] {
  if (!returnsGoods(refund.input)) return [];
  const { key } = refundStep(refund, 'restock');
  const { items } = refund.input;
  const releases = entriesOf(inventory, 'release');
  const own = releases.find((entry) => entry.key === key);
  const subject = `the refund ${refund.id}`;
  if (own !== undefined) {
    if (refund.status === 'cancelled')
      return [`${subject} was rejected and has released the reservation`];
    const [wanted, found] = [items ?? order.input.items, own.items ?? []];
    if (areSameUnits(wanted, found)) return [];
    return [
      `${subject} returns ${unitsInWords(wanted)}, and its release ${unitsInWords(found) || 'nothing'}`,
    ];
  }
  if (refund.status !== 'confirmed' || isByHand(refund)) return [];
  // The release of the whole reservation may be that of an earlier refund, which failed after its restock.
  return items === undefined && releases.length > 0
    ? []
    : [`${subject} has restocked, and there is no release`];
}

const isByHand = (refund: RefundRow): boolean =>
  ['resolved', 'unknown'].includes(refundStep(refund, 'restock').state);

/** An operator who resolves a restock may make it at the service, under a key of their own. */
export const hasRestockByHand = ({ refunds }: Evidence): boolean => refunds.some(isByHand);

function unitContradictions({ order, inventory }: Evidence): readonly string[] {
  const returned = entriesOf(inventory, 'release').flatMap(({ items = [] }) => items);
  const excess = withoutUnits(totalUnits(returned), order.input.items);
  return excess.length > 0 ? [`the releases exceed the order by ${unitsInWords(excess)}`] : [];
}

function totalContradictions({ order, refunds, payment }: Evidence): readonly string[] {
  const { amountMinor } = order.input;
  const inLedger = totalOf(entriesOf(payment, 'refund'));
  const accepted = amountOf(refunds.filter((refund) => refundStatusOf(refund) !== 'failed'));
  const found: string[] = [];
  if (inLedger > amountMinor)
    found.push(`the ledger has refunds of ${inLedger}, more than the charge of ${amountMinor}`);
  if (accepted > amountMinor)
    found.push(`the order has refunds of ${accepted}, more than its amount of ${amountMinor}`);
  // A cancelled order takes refunds of the money that it has kept.
  if (refunds.length > 0 && order.status !== 'confirmed' && !order.payment?.followsCompensation)
    found.push(`the order is ${order.status} and has refunds`);
  return found;
}

/** A compensation refunds whatever remains, so a refund made at the provider only matters to a confirmed order. */
function unknownRefundContradictions(evidence: Evidence): readonly string[] {
  const { order, refunds, charge } = evidence;
  if (order.status !== 'confirmed' || isMirrored(evidence)) return [];
  const keys = refundKeysOf(evidence, 'payment');
  const live = charge.refunds.filter(({ status }) => status !== 'failed');
  const unknown = live.filter(({ refundKey }) => !keys.includes(refundKey));
  // The operator may have made a resolved refund at the provider.
  const resolved = refunds.filter((refund) => {
    const { key, state } = refundStep(refund, 'refund');
    return (
      (state === 'resolved' || state === 'unknown') &&
      !live.some((one) => one.refundKey === key && one.status === 'succeeded')
    );
  });
  if (totalOf(unknown) <= amountOf(resolved)) return [];
  return unknown.map(
    ({ refundKey, amount }) =>
      `the payment service has a refund of ${amount} that the order does not know, ${refundKey}`,
  );
}

const amountOf = (refunds: readonly RefundRow[]): number =>
  refunds.reduce((sum, { input }) => sum + input.amountMinor, 0);
