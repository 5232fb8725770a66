/** One order on a real stack, with what has really happened to its money and its goods. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { debtOfPayment } from '../../../src/client/instructions.ts';
import { callsOf, openRetryOf } from '../../../src/console/order/calls.ts';
import type { Debt, Movement } from '../../../src/domain/account/index.ts';
import { amountDisputed } from '../../../src/domain/dispute.ts';
import { totalOf } from '../../../src/domain/money.ts';
import type { PaymentView } from '../../../src/domain/payment-contract.ts';
import { isLive } from '../../../src/domain/refund.ts';
import type { OrderDocument, RefundDocument } from '../../../src/orders/documents.ts';
import type { Random } from '../../support/random.ts';
import type { RunningStack } from '../../support/stack.ts';
import { REJECTS } from '../../support/stuck-money.ts';
import { until } from '../../support/until.ts';

export const CHARGE = 4_500;

/** An order has two of each, and a story returns at most one. So the inventory would take a second restock. */
export const SKUS = ['LAMP', 'CUP', 'PEN', 'BOOK', 'HAT'];

/** Their tokens are `ada-token` and `bob-token`. */
export const STAFF = ['ada', 'bob'] as const;

/** `slow` has refunds that stay pending. `held` gets two holds. The last two are sold out, and the compensation of `stuck` is rejected. */
export type Beginning = 'paid' | 'slow' | 'held' | 'cancelled' | 'stuck';

type Payment = Pick<PaymentView, 'providerRefunds' | 'dispute'>;

/** What the console loads. */
export interface Page {
  readonly order: OrderDocument;
  readonly refunds: readonly RefundDocument[];
  readonly movements: readonly Movement[];
}

/** A payment that waits for the customer leaves time to set a fault for its order. */
const METHODS: Readonly<Record<Beginning, string>> = {
  paid: 'pm_ok',
  slow: 'pm_refund_pending',
  held: 'pm_ok',
  cancelled: 'pm_ok',
  stuck: 'pm_requires_action',
};

/** The orders whose refunds get stuck just now. The service takes its faults only as a whole. */
const rejecting = new Set<string>();
let faultsSet = Promise.resolve();

export class Story {
  readonly stack: RunningStack;
  readonly random: Random;
  /** Whether staff and banks do anything, whatever the cards say. Nobody then knows what the customer should get. */
  readonly isWild: boolean;
  readonly userId = randomUUID();
  readonly log: string[] = [];
  orderId = '';
  page!: Page;
  payment: Payment = { providerRefunds: [], dispute: null };

  /** What the customer has been promised, less withdrawals. */
  requested = 0;
  paidOutside = 0;
  /** By its ID, what a colleague's dashboard refund beside a debt was meant to pay. */
  readonly meantFor = new Map<string, string>();
  /** The SKUs of which a unit is to come back. */
  readonly returns = new Set<string>();
  readonly unreturned = [...SKUS];

  constructor(stack: RunningStack, random: Random, isWild: boolean) {
    this.stack = stack;
    this.random = random;
    this.isWild = isWild;
  }

  get path(): string {
    return `/orders/${this.orderId}`;
  }

  /** What the provider has refunded or is refunding. */
  get refunded(): number {
    return totalOf(this.payment.providerRefunds.filter(isLive));
  }

  get disputed(): number {
    return amountDisputed(this.payment.dispute);
  }

  async begin(beginning: Beginning): Promise<void> {
    const isSoldOut = beginning === 'cancelled' || beginning === 'stuck';
    const order = {
      userId: this.userId,
      amount: CHARGE,
      currency: 'USD',
      paymentMethod: METHODS[beginning],
      items: (isSoldOut ? ['SOLD-OUT'] : SKUS).map((sku) => ({ sku, quantity: 2 })),
    };
    this.log.push(`place an order: ${beginning}`);
    if (isSoldOut) this.requested = CHARGE;
    const { json } = await this.stack.post(order, { headers: { prefer: 'respond-async' } });
    this.orderId = String(json['orderId']);
    await until(async () => {
      const { status, nextAction } = (await this.stack.get(this.path)).json;
      return beginning === 'stuck' ? Boolean(nextAction) : status !== 'processing';
    });
    if (beginning !== 'stuck') return this.untilCalm();
    await this.whileRejecting(() => this.atProvider('payment-result', { status: 'succeeded' }));
  }

  /** Does without the fault beside a pending refund, whose poll might meet it or not. */
  async whileRejecting(act: () => Promise<void>): Promise<void> {
    if (this.payment.providerRefunds.some((one) => one.status === 'pending' && one.refundKey))
      return act();
    const faults = () =>
      [...rejecting].map((orderId) => ({ operation: 'refund', orderId, ...REJECTS }));
    const setFaults = () => (faultsSet = faultsSet.then(() => this.stack.payment.faults(faults())));
    this.log.push('the service rejects the next call');
    rejecting.add(this.orderId);
    await setFaults();
    await act();
    rejecting.delete(this.orderId);
    await setFaults();
  }

  /** Sends a request of the console, which the API must accept. @param who defaults to either operator. */
  async send(path: string, fields: object, who: string = this.random.pick(STAFF)): Promise<void> {
    const isRefund = path.endsWith('/refunds');
    this.log.push(`${who}: ${path.replace(this.path, '')} ${JSON.stringify(fields)}`);
    const { status, text } = await this.stack.send(path, {
      token: `${who}-token`,
      body: isRefund ? fields : { why: 'a story', ...fields },
      ...(isRefund && { headers: { 'idempotency-key': randomUUID(), prefer: 'respond-async' } }),
    });
    assert.ok(status < 300, `Property 4: the API returned ${status} ${text}`);
    await this.untilCalm();
  }

  async atProvider(what: string, fields: object): Promise<void> {
    this.log.push(`at the provider: ${what} ${JSON.stringify(fields)}`);
    const init = { method: 'POST', body: JSON.stringify(fields) };
    await this.stack.payment.json(`/demo${this.path}/${what}`, init);
    await this.untilCalm();
  }

  /** Waits until the order has read its payment, and nothing more happens by itself. */
  async untilCalm(): Promise<void> {
    await until(() => this.#isCalm(), undefined, 'the order is calm');
    const { json } = await this.stack.get(`${this.path}/movements`);
    this.page = { ...this.page, movements: json['movements'] as Movement[] };
  }

  async #isCalm(): Promise<boolean> {
    // This wait leaves the API alone, whose process also has the worker that must make the read.
    await until(() => this.#isRead(), undefined, 'the order has read its payment');
    const earlier = this.page;
    const order = (await this.stack.get(this.path)).json as unknown as OrderDocument;
    const { json } = await this.stack.get(`${this.path}/refunds`);
    this.page = { ...earlier, order, refunds: json['refunds'] as RefundDocument[] };
    // Only a repeat shows that the documents belong together, and to the payment that was read between them.
    return !this.#isBusy() && isDeepStrictEqual(this.page, earlier);
  }

  async #isRead(): Promise<boolean> {
    const payment = await this.stack.payment.json(`/charges/${this.orderId}:pay`);
    this.payment = payment as unknown as Payment;
    const { rows } = await this.stack.ordersPool.query<{ view: Payment }>(
      'select view from order_payments where order_id = $1',
      [this.orderId],
    );
    const factsOf = (view: Payment | undefined) => [
      view?.providerRefunds.map(({ id, status }) => `${id} ${status}`).sort() ?? [],
      view?.dispute?.status,
    ];
    return isDeepStrictEqual(factsOf(rows[0]?.view), factsOf(this.payment));
  }

  #isBusy(): boolean {
    const { order, refunds } = this.page;
    const pending = this.payment.providerRefunds.filter(({ status }) => status === 'pending');
    const isWaiting = ({ steps: [step] }: RefundDocument): boolean =>
      step?.waitingSince !== undefined && pending.some(({ refundKey }) => refundKey === step.key);
    const isStopped = (debt: Debt | undefined): boolean =>
      debt?.state === 'stuck' || debt?.state === 'held';
    const isRunning = (one: RefundDocument): boolean =>
      one.status === 'pending' && one.steps.length > 0 && !isStopped(one.debt) && !isWaiting(one);
    return (
      order.status === 'processing' ||
      order.status === 'compensating' ||
      (order.status === 'needs_attention' && !isStopped(debtOfPayment(order))) ||
      refunds.some(isRunning) ||
      callsOf(this.page).some((call) => openRetryOf(call) && call.debt?.next.do !== 'wait') ||
      (order.debts ?? []).some(
        ({ next }) =>
          next.do === 'wait' &&
          (next.because === 'pending' ? pending.length === 0 : next.because !== 'hold'),
      )
    );
  }
}
