import { amountCapturedOf } from '../../domain/account/index.ts';
import { stepKeys } from '../../saga/model/index.ts';
import type { StepRecord } from '../../saga/model/index.ts';
import { orderSaga } from '../../workflows/order-saga.ts';
import { entriesOf, totalOf } from './evidence.ts';
import type { BundledStep, Evidence } from './evidence.ts';
import { isMirrored } from './mirror-contradictions.ts';

/** The ledger entries of each step, and what people call them. */
const WORDS = {
  payment: { kind: 'charge', done: 'charge', compensated: 'refund' },
  inventory: { kind: 'reserve', done: 'reservation', compensated: 'release' },
} as const satisfies Record<BundledStep, object>;

const STEPS = ['payment', 'inventory'] as const;

/** Once an order has ended, the ledgers must match its outcome exactly. */
export function balanceContradictions(evidence: Evidence): readonly string[] {
  const { status } = evidence.order;
  if (status === 'confirmed') {
    return [...STEPS.flatMap((name) => ofConfirmed(evidence, name)), ...ofKeptPayment(evidence)];
  }
  if (status !== 'cancelled') return [];
  return [...STEPS.flatMap((name) => ofCancelled(evidence, name)), ...ofReturnedPayment(evidence)];
}

function ofConfirmed(evidence: Evidence, name: BundledStep): readonly string[] {
  const { kind, done, compensated } = WORDS[name];
  const { compensationKey } = stepKeys(orderSaga, evidence.order.id, name);
  const count = entriesOf(evidence[name], kind).length;
  const found: string[] = [];
  if (count !== 1) found.push(`the order is confirmed with ${count} ${done}s`);
  if (entriesOf(evidence[name], compensated).some(({ key }) => key === compensationKey)) {
    found.push(`the order is confirmed and has a ${compensated} by its compensation`);
  }
  return found;
}

function ofKeptPayment({ order, charge: { state = '', view } }: Evidence): readonly string[] {
  // The ledger tells whether `refunded` is right.
  const isUnpaid = ['pending', 'authorized', 'declined', 'voided'].includes(state);
  if (isUnpaid) return [`the order is confirmed, and its payment is ${state}`];
  const { amountMinor } = order.input;
  if (view === undefined || view.amountCharged === amountMinor) return [];
  return [
    `the order is confirmed for ${amountMinor}, and the provider has charged ${view.amountCharged}`,
  ];
}

function ofCancelled(evidence: Evidence, name: BundledStep): readonly string[] {
  const { kind, done, compensated } = WORDS[name];
  // With manual capture, the step `payment` only authorizes.
  const maker = (name === 'payment' && stepOf(evidence, 'capture')) || stepOf(evidence, name);
  const isInLedger = entriesOf(evidence[name], kind).length > 0;
  const found: string[] = [];
  if (maker?.state === 'done' && !isInLedger)
    found.push(`the ${done} is recorded as done, but is not in the ledger`);
  if (name === 'payment' && isMirrored(evidence)) return found;
  if (maker?.state === 'refused' && isInLedger)
    found.push(`the ${done} is recorded as rejected, but is in the ledger`);
  if (
    isInLedger &&
    entriesOf(evidence[name], compensated).length === 0 &&
    !isResolved(evidence, name)
  ) {
    found.push(`the order is cancelled and its ${done} has no ${compensated}`);
  }
  return found;
}

function ofReturnedPayment(evidence: Evidence): readonly string[] {
  const { order, payment, charge } = evidence;
  const has = (kind: 'authorize' | 'charge' | 'void'): boolean =>
    entriesOf(payment, kind).length > 0;
  if (order.input.capture && stepOf(evidence, 'payment')?.state === 'done' && !has('authorize')) {
    return ['the hold is recorded as placed, but is not in the ledger'];
  }
  if (isResolved(evidence, 'payment')) return [];
  const found: string[] = [];
  if (has('authorize') && !has('charge') && !has('void')) {
    found.push('the order is cancelled and its hold was not voided');
  }
  const refunded = totalOf(entriesOf(payment, 'refund'));
  const charged = amountCapturedOf(order, order.payment) ?? order.input.amountMinor;
  const { state = '' } = charge;
  if (isMirrored(evidence) && has('charge')) return found;
  if (refunded > 0 && refunded < charged) {
    found.push(`the order is cancelled and only ${refunded} of ${charged} was refunded`);
  }
  if (['pending', 'authorized', 'charged'].includes(state)) {
    found.push(`the order is cancelled, and its payment is still ${state}`);
  }
  return found;
}

const stepOf = ({ order }: Evidence, name: string): StepRecord | undefined =>
  order.steps?.find((step) => step.name === name);

/** An operator has settled this compensation by other means, so the ledger may keep the effect. */
export const isResolved = (evidence: Evidence, name: BundledStep): boolean =>
  stepOf(evidence, name)?.compensationState === 'resolved';
