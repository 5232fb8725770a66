/** Judges withdrawals, replacements and `overpaid` by the ledgers and by what the staff have sent. */
import type { Overpayment } from '../journal.ts';
import {
  groupBy,
  isDashboardRefund,
  isWithdrawn,
  OVERPAID,
  refundIdOf,
  sum,
  totalOf,
} from './facts.ts';
import type { Facts, Request } from './facts.ts';
import { earliestOf, isSentAfter } from './held-calls.ts';
import { broken } from './violation.ts';
import type { Rule } from './violation.ts';

/** A request reads the payment first, but that read can fail or be slow. So it may miss a refund that is this much older. */
const UNSEEN_MS = 15_000;

export const DEBT_RULES: readonly Rule[] = [
  function* withdrawnCallsDoNothing(facts) {
    const { orders, requests, payment, inventory, events, sentByHand, overpayments } = facts;
    const withdrawals = groupBy(requests.filter(isWithdrawal), ({ refundId = '' }) => refundId);
    for (const refund of [...orders.values()].flatMap(({ listedRefunds }) => listedRefunds)) {
      const { orderId, refundId, status } = refund;
      const asked = withdrawals.get(refundId) ?? [];
      const accepted = asked.find(({ step, response }) => step && response?.status === 202);
      if (accepted === undefined && !isWithdrawn(refund)) continue;
      const sent = payment.find(({ key }) => key === `${refundId}:refund`);
      // A call that was in flight may pay. If the withdrawal finds that, the refund succeeds as usual.
      const isStopped = isWithdrawn(refund) || !callHasPaid(facts, orderId, refundId);
      const flaws = {
        'was withdrawn by no operator': asked.length === 0,
        'was sent after its withdrawal':
          sent &&
          accepted?.response &&
          !sentByHand.has(sent.key) &&
          isSentAfter(facts, sent, accepted.response.atMs),
        'was restocked after its withdrawal':
          isStopped && inventory.some(({ key }) => key === `${refundId}:restock`),
        'counts after its withdrawal':
          !callHasPaid(facts, orderId, refundId) &&
          (status !== 'failed' ||
            events.some((one) => one.subject === refundId && one.eventType === 'refund.succeeded')),
        'has paid after its withdrawal, and its order was never overpaid':
          sent && isWithdrawn(refund) && !overpayments.some((one) => one.refundId === refundId),
      };
      for (const [flaw, isFound] of Object.entries(flaws))
        if (isFound) yield broken('I29', `${refundId} ${flaw}`, orderId);
    }
  },

  // A replacement that fails owes the money in its turn. One that is withdrawn gives the debt back.
  function* replacementsFitTheDebt({ orders, requests }) {
    const replacing = requests.filter(({ replaces }) => replaces);
    for (const [failedId, asked] of groupBy(replacing, ({ replaces = '' }) => replaces)) {
      const orderId = asked[0]?.orderId ?? '';
      const { listedRefunds = [], reportedRefunds = [] } = orders.get(orderId) ?? {};
      const failed = [...listedRefunds, ...reportedRefunds].find(
        ({ refundId }) => refundId === failedId,
      );
      const admittedOf = (some: readonly Request[]) =>
        listedRefunds
          .filter(({ refundId }) => some.some((one) => admittedIdOf(one) === refundId))
          .filter((one) => !isWithdrawn(one));
      const total = totalOf(admittedOf(asked));
      const owed = failed?.status === 'failed' && !isWithdrawn(failed) ? failed.amount : 0;
      if (total > owed)
        yield broken('I30', `${failedId} owed ${owed}, and was replaced with ${total}`, orderId);

      const { atMs: withdrawnMs = Infinity } =
        requests.find(
          (one) => isWithdrawal(one) && one.refundId === failedId && one.response?.status === 202,
        )?.response ?? {};
      if (totalOf(admittedOf(asked.filter((one) => firstMsOf(asked, one) > withdrawnMs))) > 0)
        yield broken('I30', `${failedId} was replaced after its withdrawal`, orderId);
    }
  },

  function* overpaidHasACause(facts) {
    const unconfirmed = facts.overpayments.filter((one) => !isConfirmed(facts, one));
    for (const { orderId, cause, payments } of unconfirmed)
      yield broken('I31', `is overpaid by ${cause} of ${payments.join()}, without cause`, orderId);
    for (const { orderId, document } of facts.orders.values()) {
      if (document?.attention.includes(OVERPAID) && !document.overpaid?.length)
        yield broken('I31', 'is overpaid, and names no cause', orderId);
    }
  },
];

const mayBeStored = ({ response }: Request): boolean =>
  ![400, 404, 409].includes(response?.status ?? 0);

const isWithdrawal = (one: Request): boolean =>
  one.request === 'withdraw-refund' && mayBeStored(one);

const admittedIdOf = ({ response }: Request): string | undefined =>
  response && refundIdOf(response);

const firstMsOf = (requests: readonly Request[], { key }: Request): number =>
  requests.find((one) => one.key === key)?.atMs ?? 0;

/** The provider's refunds of an order. One that has failed since has no time. */
function refundsAt({ payment, changes }: Facts, orderId: string) {
  const paid = payment.filter((one) => one.orderId === orderId && one.kind === 'refund');
  return [...paid, ...(changes.get(orderId)?.failedRefunds ?? [])];
}

const callHasPaid = (facts: Facts, orderId: string, refundId: string): boolean =>
  refundsAt(facts, orderId).some(({ key }) => key === `${refundId}:refund`);

function isConfirmed(facts: Facts, sign: Overpayment & { readonly orderId: string }): boolean {
  const { orderId, cause, refundId, payments } = sign;
  const told = facts.requests.filter((one) => one.orderId === orderId && mayBeStored(one));
  const refunds = refundsAt(facts, orderId);
  const { charges = [], listedRefunds = [] } = facts.orders.get(orderId) ?? {};
  if (cause === 'more-than-charge') {
    // An operator repeats a resolve whose response was lost.
    const outside = new Map(
      told.filter((one) => one.paidOutside).map((one) => [one.refundId, one.amount ?? 0]),
    );
    const disputed = facts.changes.get(orderId)?.dispute?.amount ?? 0;
    const returned = sum([...outside.values(), totalOf(refunds), disputed]);
    return outside.size > 0 && returned > totalOf(charges);
  }
  const sent = refunds.find(({ key }) => key === `${refundId ?? ''}:refund`);
  if (sent === undefined) return false;
  const ofRefund = told.filter((one) => one.refundId === refundId);
  if (cause === 'late-call') return ofRefund.some((one) => one.paidOutside ?? isWithdrawal(one));

  const { createdAt = '' } = listedRefunds.find((one) => one.refundId === refundId) ?? {};
  const named = ofRefund.flatMap(({ request, response, inAdditionTo = [] }) =>
    request === 'retry-refund' && response?.status === 202 ? inAdditionTo : [],
  );
  const isMeanwhile = (id: string): boolean => {
    const other = refunds.find((one) => (one.id ?? one.key) === id && isDashboardRefund(one));
    if (other === undefined || named.includes(id)) return false;
    if (!('createdAt' in other)) return true;
    const untilMs = 'createdAt' in sent ? Date.parse(sent.createdAt) : Infinity;
    return (
      Date.parse(other.createdAt) >= Date.parse(createdAt) - UNSEEN_MS &&
      earliestOf(other) <= untilMs
    );
  };
  return (
    cause === 'refund-in-flight' && payments.length > 1 && payments.slice(1).every(isMeanwhile)
  );
}
