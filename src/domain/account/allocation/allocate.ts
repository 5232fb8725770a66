/**
 * Which payment pays which debt. Each read of an order works this out once, and every other rule starts from it.
 *
 * A payment pays a debt only if the debt's own call made it, or an operator says so. Any other payment raises a question.
 */
import { rulesOutRefunds } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { amountIn, decidedParts } from '../facts/money-actions.ts';
import { asIfFinal, dashboardRefundsFor, isEnded } from '../facts/order-facts.ts';
import type { Facts, OwnRefund } from '../facts/order-facts.ts';
import { providerRefundsOf } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { balanceOf } from './balance.ts';
import { shareAmongHolds } from './held-resolves.ts';
import type { BeforeHolds, HeldMoney } from './held-resolves.ts';
import { matchRefunds } from './matched-refunds.ts';
import type { Matches } from './matched-refunds.ts';
import { outsidePaymentsOf } from './outside-payments.ts';
import type { OutsidePayment } from './outside-payments.ts';
import { coversOf, partsOf } from './resolve-covers.ts';
import type { Covers } from './resolve-covers.ts';

export interface Allocation extends BeforeHolds, Matches, HeldMoney {
  /** Whether the dispute rules out refunds. */
  readonly isDisputed: boolean;
  /** How the resolves count whose steps have ended. Amounts follow these. */
  readonly covers: Covers;
  readonly outside: readonly OutsidePayment[];
  /**
   * The `joinable` refunds that keep a call from being sent: all that are not used up. $10 and $5 are stuck, and a dashboard refund of
   * $10 pays the resolve of the $10: the $5 may be sent. A repeat of a sent refund only asks for its state.
   */
  readonly stoppedBy: ReadonlyMap<string, readonly ReportedRefund[]>;
}

export function allocate(facts: Facts): Allocation {
  const { order, refunds, record } = facts;
  const reported = providerRefundsOf(record);
  const dispute = record?.view.dispute ?? null;
  const covers = coversOf(facts);
  const finalCovers = coversOf({ ...facts, refunds: refunds.map(asIfFinal) });
  const matches = matchRefunds(facts, covers);
  const outside = outsidePaymentsOf(finalCovers);
  const balance = balanceOf(facts, matches.matched, totalOf(outside));

  const used = [...partsOf(finalCovers.refunds.values()), ...decidedParts(order.moneyActions)];
  const unused = new Map(
    reported.map(({ id, amount }) => [id, Math.max(0, amount - amountIn(used, id))]),
  );
  const joinable = new Map(refunds.map((own) => [own.id, refundsToJoin(own, record)]));
  const stoppedBy = new Map(
    refunds
      .filter(({ key }) => !refundUnder(key, record?.view))
      .map(({ id }) => [id, joinable.get(id)?.filter((one) => unused.get(one.id)) ?? []]),
  );
  const known = { ...facts, reported, dispute, finalCovers, balance, unused, joinable };
  const isDisputed = rulesOutRefunds(dispute);
  return {
    ...known,
    ...matches,
    ...shareAmongHolds(known),
    isDisputed,
    covers,
    outside,
    stoppedBy,
  };
}

function refundsToJoin(own: OwnRefund, record: PaymentRecord | null): ReportedRefund[] {
  const sent = refundUnder(own.key, record?.view);
  const isOpen = own.amount > 0 && isLive(own) && !isEnded(own);
  return isOpen && !(sent && isLive(sent)) ? dashboardRefundsFor(own, record).filter(isLive) : [];
}
