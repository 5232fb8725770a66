/** Finds the resolves through the provider that nobody has paid there. The order counts their money as returned. */
import { rulesOutRefunds } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { PaymentView } from '../../payment-contract.ts';
import { amountsOfView, netOf, sameIn } from '../../payment-view.ts';
import type { Amounts } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import { partsOf, totalByOperator } from '../allocation/resolve-covers.ts';
import { amountIn } from '../facts/money-actions.ts';
import { dashboardRefundsSince } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { termsOf } from '../facts/resolve-terms.ts';
import { resolvedOf } from './resolved.ts';
import type { Resolved } from './resolved.ts';

/** @param withoutView what the provider shows, if `record` is null. By default, only the order's own calls have refunded. */
export function unpaidResolvesOf(
  allocation: Allocation,
  withoutView?: Amounts,
): readonly Resolved[] {
  const { order, refunds, record } = allocation;
  const all = resolvedOf(allocation);
  const due = all.filter(isDue);
  const byCalls = totalOf(refunds.filter((one) => isLive(one) && one.state === 'done'));
  const assumed = { charged: order.input.amountMinor, refunded: byCalls, disputed: 0 };
  const atProvider = record ? amountsOfView(record.view) : (withoutView ?? assumed);
  const refunded = record ? unlinkedRefunds(record, all) : atProvider.refunded - byCalls;
  // A resolve's amount already leaves out a dispute that it knew of.
  const disputed = due.some((one) => rulesOutRefunds(viewOf(one)?.dispute))
    ? 0
    : atProvider.disputed;
  return netOf(atProvider) <= 0 || refunded + disputed >= totalByOperator(due) ? [] : due;
}

/** A resolve without terms does not say which way its money goes. */
function isDue({ resolve, byOperator, isRepeatable }: Resolved): boolean {
  const terms = termsOf(resolve);
  return terms !== undefined && !terms.paidOutside && isRepeatable && byOperator > 0;
}

const viewOf = ({ resolve }: Resolved): PaymentView | null => termsOf(resolve)?.view ?? null;

/** Adds up the refunds that may be an operator's payment, although no resolve is linked with them. */
function unlinkedRefunds(record: PaymentRecord, all: readonly Resolved[]): number {
  const candidates = all
    .filter(isDue)
    .flatMap((due) =>
      dashboardRefundsSince(record, due.requestedAt).filter((one) => !sameIn(viewOf(due), one)),
    )
    .filter((one) => isLive(one) && !all.some(({ linked }) => linked === one));
  const parts = partsOf(all);
  return [...new Set(candidates)].reduce(
    (sum, { id, amount }) => sum + amount - amountIn(parts, id),
    0,
  );
}
