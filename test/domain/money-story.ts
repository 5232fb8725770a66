/** One order's money without a database. Each event changes the stored facts as the product's own writes would. */
import { accountOf } from '../../src/domain/account/account.ts';
import type { Account } from '../../src/domain/account/account.ts';
import { allocate } from '../../src/domain/account/allocation/allocate.ts';
import type { Allocation } from '../../src/domain/account/allocation/allocate.ts';
import { dueOfResolve, termsWith } from '../../src/domain/account/allocation/held-resolves.ts';
import type { Due } from '../../src/domain/account/allocation/held-resolves.ts';
import { moneyOf } from '../../src/domain/account/allocation/order-money.ts';
import type { Money } from '../../src/domain/account/allocation/order-money.ts';
import { whyOwedAgain } from '../../src/domain/account/allocation/resolve-covers.ts';
import type { Debt } from '../../src/domain/account/debts/debt.ts';
import type { MoneyAction } from '../../src/domain/account/facts/money-actions.ts';
import { hasCompensationEnded } from '../../src/domain/account/facts/order-facts.ts';
import type { Facts, Hold, OrderFacts } from '../../src/domain/account/facts/order-facts.ts';
import { withView } from '../../src/domain/account/facts/payment-record.ts';
import type { PaymentRecord } from '../../src/domain/account/facts/payment-record.ts';
import type { ResolveTerms } from '../../src/domain/account/facts/resolve-terms.ts';
import type { EndedRefund, Movement } from '../../src/domain/account/movements/movement.ts';
import { movementsOf } from '../../src/domain/account/movements/movements.ts';
import type { DisputeChange } from '../../src/domain/account/movements/movements.ts';
import type { PaymentView, ReportedRefund } from '../../src/domain/payment-contract.ts';
import type { Intervention, StepRecord } from '../../src/saga/model/index.ts';

export const CHARGE = 3_000;

const PLACED_AT = new Date('2026-01-01');

const CHARGED = {
  name: 'payment',
  key: 'pay',
  state: 'done',
  compensationKey: 'comp:pay',
} as const;
const PAID = { state: 'succeeded', amountCharged: CHARGE, providerRefunds: [], dispute: null };

type Status = ReportedRefund['status'];

/** How a resolve that takes effect at once is stored. One of 0.2.0 has no terms, and one of 0.3.0 with `paidOutside` follows no call. */
export type Way = 'plain' | 'paid outside' | 'paid outside in 0.3.0' | 'of 0.2.0';

/** A paid order that is confirmed, or whose compensation is stuck. */
export class Story {
  order: OrderFacts;
  /** Their IDs are `own-1`, `own-2` and so on. */
  own: readonly EndedRefund[] = [];
  record: PaymentRecord | null = null;
  /** Every state of the payment so far, oldest first. Its refunds are `re_1`, `re_2` and so on. */
  readonly views: PaymentView[] = [];
  /** While set, the payment changes at the provider, and the order does not see it. */
  isUnread = false;
  #nowMs = PLACED_AT.getTime();
  readonly #disputes: DisputeChange[] = [];

  constructor(status: 'confirmed' | 'needs_attention') {
    const compensationState = status === 'confirmed' ? 'none' : 'stuck';
    this.order = {
      input: { amountMinor: CHARGE },
      status,
      createdAt: PLACED_AT,
      steps: [{ ...CHARGED, compensationState }],
    };
    this.#read();
  }

  get view(): PaymentView {
    return this.views.at(-1)!;
  }

  get facts(): Facts {
    return { order: this.order, refunds: this.own, record: this.record };
  }

  get allocation(): Allocation {
    return allocate(this.facts);
  }

  get money(): Money {
    return moneyOf(this.allocation);
  }

  /** The totals with another record of the payment. */
  moneyWith(record: PaymentRecord | null): Money {
    return moneyOf(allocate({ ...this.facts, record }));
  }

  get account(): Account {
    return accountOf(this.facts, ({ id }) => id);
  }

  get movements(): Movement[] {
    return movementsOf(this.order, this.own, this.record, this.#disputes);
  }

  /** The debt of a refund, or without an ID that of the payment. */
  debt(refundId?: string): Debt {
    return this.account.debts.find((one) => one.refundId === refundId)!;
  }

  /** Everything so far was stored before the database had `account_since`. */
  migrate(): this {
    this.order = { ...this.order, accountSince: this.tick() };
    return this;
  }

  read(): this {
    this.isUnread = false;
    return this.#read();
  }

  /** What the provider has not refunded, and is not refunding. */
  get unrefunded(): number {
    const live = this.view.providerRefunds.filter(({ status }) => status !== 'failed');
    return live.reduce((left, { amount }) => left - amount, CHARGE);
  }

  /** Each event takes two minutes, which is more than the clock skew that the rules allow. */
  tick(): Date {
    return new Date((this.#nowMs += 120_000));
  }

  /** A refund through the API whose call is stuck. */
  stuckRefund(amount: number, replaces?: string): this {
    const id = `own-${this.own.length + 1}`;
    const createdAt = this.tick();
    this.own = [
      ...this.own,
      { id, key: id, amount, status: 'pending', state: 'stuck', createdAt, replaces },
    ];
    return this;
  }

  /** A refund through the API that the provider pays. */
  ownRefund(amount: number, replaces?: string): this {
    return this.stuckRefund(amount, replaces).callSucceeds();
  }

  /** A refund through the API whose call is on its way. */
  refundInFlight(amount: number, replaces?: string): this {
    this.stuckRefund(amount, replaces).#change(this.own.length, { state: 'running' });
    return this;
  }

  callGetsStuck(nth: number): this {
    this.#change(nth, { state: 'stuck' });
    return this;
  }

  callSucceeds(nth = this.own.length): this {
    const paidAt = this.tick().toISOString();
    this.#change(nth, { status: 'succeeded', state: 'done', hold: undefined, paidAt });
    const isSent = this.view.providerRefunds.some(({ refundKey }) => refundKey === `own-${nth}`);
    return isSent ? this.#read() : this.callLands('succeeded', nth);
  }

  withdrawCall(nth = this.own.length): this {
    this.#change(nth, { isWithdrawn: true, hold: undefined });
    return this.refundIsRejected(nth).act({ action: 'withdraw', refundId: `own-${nth}` });
  }

  act(action: Omit<MoneyAction, 'who' | 'why' | 'at'>): this {
    const added = { who: 'ada', why: 'seen', at: this.tick().toISOString(), ...action };
    this.order = { ...this.order, moneyActions: [...(this.order.moneyActions ?? []), added] };
    return this.#read();
  }

  /** The newest own refund's call, or else the compensation's, has reached the provider. */
  callLands(status: Status, nth = this.own.length): this {
    const last = this.own[nth - 1];
    return last === undefined
      ? this.#add(this.unrefunded, status, { isCompensation: true })
      : this.#add(last.amount, status, { refundKey: last.key });
  }

  /** The provider rejects the newest own refund's call. */
  refundIsRejected(nth = this.own.length): this {
    this.#change(nth, { status: 'failed', state: 'refused', failedAt: this.tick() });
    return this;
  }

  dashboardRefund(amount: number, status: Status = 'succeeded'): this {
    return this.#add(amount, status);
  }

  /** Ends the provider's `nth` refund, by default its newest. */
  refundEnds(status: Status, nth = this.view.providerRefunds.length): this {
    const providerRefunds = this.view.providerRefunds.map((one, index) =>
      index + 1 === nth ? { ...one, status } : one,
    );
    return this.#read({ providerRefunds });
  }

  dispute(
    status: string,
    amount = this.view.dispute?.amount ?? CHARGE,
    id = this.view.dispute?.id ?? 'dp_1',
  ): this {
    return this.#read({ dispute: { id, status, amount, reason: null } });
  }

  resolveRefund(way: Way = 'plain', nth = this.own.length): this {
    this.#change(nth, { status: 'succeeded', state: 'resolved', resolve: this.#resolve(way) });
    return this.#read();
  }

  /** A resolve without `paidOutside` of a payment that can be read. It takes effect once the provider shows its money. */
  holdRefund(nth = this.own.length): this {
    this.#change(nth, { hold: this.#hold() });
    return this.#read();
  }

  holdCompensation(): this {
    this.order = { ...this.order, hold: this.#hold() };
    return this.#read();
  }

  /** Its review has found no call in flight. */
  #hold(): Hold {
    return { who: 'ada', why: 'stuck', at: this.tick().toISOString(), amountDue: 0 };
  }

  get dues(): ReadonlyMap<string, Due> {
    return this.allocation.dues;
  }

  /** Pays outside the provider what is due of a stuck or held refund. */
  payRest(nth = this.own.length): this {
    this.#takeEffect(nth, 'paid outside', dueOfResolve(this.allocation, `own-${nth}`)!);
    return this.#read();
  }

  /** A retry names the provider's refunds so far. */
  retryInAddition(nth = this.own.length): this {
    this.#change(nth, { inAdditionTo: this.view.providerRefunds.map(({ id }) => id) });
    return this;
  }

  #takeEffect(nth: number, way: Way, due: Due): void {
    const resolve = this.#resolve(way);
    const terms = termsWith(resolve.terms as ResolveTerms, due, undefined);
    const resolved = { status: 'succeeded', state: 'resolved', hold: undefined } as const;
    this.#change(nth, { ...resolved, resolve: { ...resolve, terms } });
  }

  /** The newest own refund has ended, and no record says how. */
  loseResult(): this {
    this.#change(this.own.length, { status: 'succeeded', state: 'unknown' });
    return this.#read();
  }

  resolveCompensation(way: Way = 'plain'): this {
    return this.#cancel({ compensationState: 'resolved', interventions: [this.#resolve(way)] });
  }

  compensationSucceeds(): this {
    this.callLands('succeeded');
    return this.#cancel({
      compensationState: 'done',
      compensationEndedAt: this.tick().toISOString(),
      details: { outcome: 'refunded' },
    });
  }

  /** A resolve of `money-kept`. */
  settleKept(way: Way = 'plain'): this {
    const settlement = { ...this.#resolve(way), amount: this.money.amountKept };
    this.record = { ...this.record!, settlements: [...this.record!.settlements, settlement] };
    return this;
  }

  /** Pays a failed refund outside the provider, by default the newest own one. */
  settleRefund(refundId = this.own.at(-1)!.id, amount = this.own.at(-1)!.amount): this {
    const settled = { ...this.#resolve('paid outside'), refundId, amount };
    this.order = { ...this.order, settledRefunds: [...(this.order.settledRefunds ?? []), settled] };
    return this;
  }

  #resolve(way: Way): Intervention {
    const terms = {
      view: this.record!.view,
      ...(this.isUnread && { isStale: true }),
      ...(way.startsWith('paid outside') && { paidOutside: true }),
      ...(way === 'paid outside' && { followsCall: true }),
    };
    const at = this.tick().toISOString();
    return {
      action: 'resolve',
      who: 'ada',
      why: 'stuck',
      at,
      ...(way !== 'of 0.2.0' && { terms }),
    };
  }

  #change(nth: number, fields: Partial<EndedRefund>): void {
    this.own = this.own.map((one, index) => (index + 1 === nth ? { ...one, ...fields } : one));
  }

  #cancel(fields: Pick<StepRecord, 'compensationState'> & Partial<StepRecord>): this {
    this.order = {
      ...this.order,
      status: 'cancelled',
      hold: undefined,
      steps: [{ ...CHARGED, ...fields }],
    };
    return this.#read();
  }

  #add(amount: number, status: Status, origin: Partial<ReportedRefund> = {}): this {
    const { providerRefunds } = this.view;
    const added: ReportedRefund = {
      id: `re_${providerRefunds.length + 1}`,
      refundKey: null,
      isCompensation: false,
      amount,
      status,
      pendingReason: null,
      failureCode: null,
      createdAt: this.tick().toISOString(),
      ...origin,
    };
    return this.#read({ providerRefunds: [...providerRefunds, added] });
  }

  /** Changes the payment at the provider, and reads it as the payment mirror does. */
  #read(fields: Partial<PaymentView> = {}): this {
    this.views.push({ ...PAID, ...this.views.at(-1), ...fields, version: this.views.length + 1 });
    if (this.isUnread) return this;
    const read = { view: this.view, followsCompensation: hasCompensationEnded(this.order) };
    const [{ dispute }, now] = [this.view, this.tick()];
    if (dispute && dispute !== this.record?.view.dispute)
      this.#disputes.push({ ...dispute, at: now.toISOString() });
    this.record = withView(this.record, read, now);
    for (const [id, due] of this.dues)
      if (due.isPaid) this.#takeEffect(Number(id.replace('own-', '')), 'plain', due);
    if (this.order.hold && this.debt().left === 0) return this.resolveCompensation();
    const { matched, covers } = this.allocation;
    for (const [index, { id, state, status }] of this.own.entries()) {
      const cover = covers.refunds.get(id);
      const hasFailed = cover
        ? whyOwedAgain(cover)
        : state === 'done' && matched.get(id)?.status === 'failed';
      if (hasFailed && status !== 'failed')
        this.#change(index + 1, { status: 'failed', failedAt: this.tick() });
    }
    return this;
  }
}
