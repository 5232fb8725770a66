/** Brings an order into each state that needs an operator, and runs the commands that the CLI prints for it. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { PaymentView } from '../../../src/domain/payment-contract.ts';
import type { OrderDocument, RefundDocument } from '../../../src/orders/documents.ts';
import { isFinal } from '../../../src/saga/model/index.ts';
import { command } from '../../cli/command.ts';
import { clearFaults } from '../../support/heal.ts';
import { place } from '../../support/placed.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

const SOLD_OUT = { items: [{ sku: 'SOLD-OUT', quantity: 1 }] };
const SLOW_REFUNDS = { paymentMethod: 'pm_refund_pending' };
const FAILED = { status: 'failed' };
const SUCCEEDED = { status: 'succeeded' };
const payOutside = (amount: string) => new RegExp(`Pay \\${amount} now, outside the provider`);

interface State {
  readonly arrange: () => Promise<unknown>;
  /** The commands that `status` prints, without their arguments. */
  readonly offers: readonly string[];
  readonly shows?: RegExp;
  readonly follow: () => Promise<unknown>;
  /** What the provider has paid back in the end, of 3000. */
  readonly refunded: number;
  /** What `status` says in the end. */
  readonly says: RegExp;
  /** The entries of the inventory's ledger, if they matter. */
  readonly stock?: readonly string[];
}

describe('an operator who follows the output of status', () => {
  let stack: RunningStack;
  let orderId: string;

  before(async () => void (stack = await shortTimeoutStack()));
  afterEach(() => clearFaults(stack));

  const cli = (...args: string[]) => command({ DATA_DIR: stack.env['DATA_DIR'] }, args);
  const order = async () => (await stack.get(`/orders/${orderId}`)).json as OrderDocument;
  const refunds = async () =>
    (await stack.get(`/orders/${orderId}/refunds`)).json['refunds'] as RefundDocument[];
  const payment = async () =>
    (await stack.payment.json(`/charges/${orderId}:pay`)) as unknown as PaymentView;
  const atProvider = (what: string, body: object) =>
    stack.payment.json(`/demo/orders/${orderId}/${what}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
  const untilOrder = (holds: (now: OrderDocument) => unknown) =>
    until(async () => Boolean(holds(await order())));
  const untilNeeds = (what: string) => untilOrder(({ attention }) => attention.join() === what);
  const reject = (operation: string, service = stack.payment) =>
    service.faults([{ operation, fault: 'error-before', status: 400 }]);

  async function screen(): Promise<string> {
    const { out, err } = await cli('status', orderId, '--operator');
    return out + err;
  }

  const commandsOn = (text: string): string[] => text.match(/(?<=npx order-saga ).*/g) ?? [];
  const nameOf = (line: string): string => line.split(' ORD-')[0]!;

  /** Runs the printed command of that name, with a reason in place of the dots. @returns its output. */
  async function run(name: string, ...more: string[]): Promise<string> {
    const text = await screen();
    const line = commandsOn(text).find((one) => nameOf(one) === name);
    assert.ok(line !== undefined, text);
    const { exitCode, out, err } = await cli(...line.replace('"…"', 'advised').split(' '), ...more);
    assert.equal(exitCode, 0, out + err);
    return out;
  }

  const fixAndRun = (name: string) => async () => {
    await clearFaults(stack);
    await run(name);
  };

  async function placeUntil(status: string, body: object = {}): Promise<void> {
    ({ orderId } = await place(stack, { userId: 'u1', amount: 3_000, currency: 'USD', ...body }));
    await untilOrder((now) => now.status === status);
  }

  async function requestRefund(body: object): Promise<void> {
    const headers = { 'idempotency-key': randomUUID(), prefer: 'respond-async' };
    await stack.send(`/orders/${orderId}/refunds`, { body, headers });
  }

  async function stickCompensation(): Promise<void> {
    await reject('refund');
    await placeUntil('needs_attention', SOLD_OUT);
    await clearFaults(stack);
  }

  async function stickRefund(): Promise<void> {
    await placeUntil('confirmed');
    await reject('refund');
    await requestRefund({ amount: 1_000 });
    await untilNeeds('refund-stuck');
  }

  /** The first retry finds the other refund, and is not sent. */
  async function stickDuplicate(): Promise<void> {
    await stickRefund();
    await atProvider('refunds', { amount: 1_000 });
    await clearFaults(stack);
    await cli('ops', 'retry-refund', orderId, (await refunds())[0]!.refundId, '--why', 'fixed');
    await until(async () => /^Not sent/.test((await refunds())[0]?.steps[0]?.lastError ?? ''));
    assert.equal((await payment()).providerRefunds.length, 1);
  }

  async function holdCompensation(): Promise<void> {
    await stickCompensation();
    await cli('ops', 'resolve', orderId, 'payment', '--why', 'in the dashboard');
  }

  async function holdRefund(): Promise<void> {
    await stickRefund();
    await clearFaults(stack);
    const { refundId } = (await refunds())[0]!;
    await cli('ops', 'resolve-refund', orderId, refundId, '--why', 'in the dashboard');
  }

  async function dispute(amount: number): Promise<void> {
    await stickCompensation();
    await atProvider('dispute', { amount });
    await untilOrder((now) => now.dispute);
  }

  async function failPendingCompensation(): Promise<void> {
    await placeUntil('needs_attention', { ...SOLD_OUT, ...SLOW_REFUNDS });
    await atProvider('refund-result', FAILED);
    await untilOrder(({ steps }) => steps[0]?.compensationLastError?.includes('422'));
    await until(async () => (await refunds())[0]?.status === 'failed');
  }

  async function keepAfterFailure(): Promise<void> {
    await placeUntil('cancelled', SOLD_OUT);
    await atProvider('refund-result', FAILED);
    await untilNeeds('money-kept');
  }

  async function keepAfterWin(amount: number): Promise<void> {
    await dispute(amount);
    const way = amount < 3_000 ? ['--paid-outside'] : [];
    await cli('ops', 'resolve', orderId, 'payment', '--why', 'disputed', ...way);
    await untilOrder(({ status }) => status === 'cancelled');
    await atProvider('dispute', { status: 'won' });
    await untilNeeds('money-kept');
  }

  async function keepLatePayment(): Promise<void> {
    await placeUntil('processing', { paymentMethod: 'pm_bank_debit' });
    await untilOrder(({ steps }) => steps[0]?.waitingSince);
    await cli('cancel', orderId);
    await untilNeeds('compensation-stuck');
    await cli('ops', 'resolve', orderId, 'payment', '--why', 'still pending');
    await untilOrder(({ status }) => status === 'cancelled');
    await atProvider('payment-result', SUCCEEDED);
    await untilNeeds('money-kept');
  }

  const KEPT = ['refund', 'ops resolve'];
  const STUCK = ['ops retry', 'ops resolve'];
  const HELD_REFUND = ['ops resolve-refund', 'ops retry-refund'];
  const REFUNDED = { refunded: 3_000, says: /Refunded \$30.00/ };

  const STATES: Record<string, State> = {
    'a stuck refund of a compensation': {
      arrange: stickCompensation,
      offers: STUCK,
      follow: () => run('ops retry'),
      ...REFUNDED,
    },
    'the same, if it can never succeed': {
      arrange: stickCompensation,
      offers: STUCK,
      follow: () => run('ops resolve'),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'a stuck release': {
      async arrange() {
        await stack.inventory.faults([
          { operation: 'reserve', fault: 'drop-after' },
          { operation: 'release', fault: 'error-before', status: 400 },
        ]);
        await placeUntil('processing');
        await until(async () => (await stack.inventory.kinds(orderId)).length > 0);
        await cli('cancel', orderId);
        await untilNeeds('compensation-stuck');
      },
      offers: ['ops retry'],
      follow: fixAndRun('ops retry'),
      ...REFUNDED,
      stock: ['reserve', 'release'],
    },
    'a compensation whose refund is pending': {
      async arrange() {
        await placeUntil('needs_attention', { ...SOLD_OUT, ...SLOW_REFUNDS });
        await untilOrder(({ amountPending }) => amountPending);
      },
      offers: ['ops retry'],
      shows: /Do not pay it by other means while it is pending/,
      async follow() {
        await run('ops retry');
        await atProvider('refund-result', SUCCEEDED);
      },
      ...REFUNDED,
    },
    'a compensation whose pending refund has failed': {
      arrange: failPendingCompensation,
      offers: STUCK,
      shows: /failure code: expired_or_canceled_card[^]*after a failed refund/,
      follow: () => run('ops resolve'),
      refunded: 0,
      // The calls during the pending refund had no result.
      says: /Check the provider first: .* of these \$30.00, and pay any rest/,
    },
    'a stuck refund': {
      arrange: stickRefund,
      offers: ['ops retry-refund'],
      follow: fixAndRun('ops retry-refund'),
      refunded: 1_000,
      says: /Charged \$30.00, refunded \$10.00$/m,
    },
    'a stuck restock': {
      async arrange() {
        await placeUntil('confirmed');
        await reject('release', stack.inventory);
        await requestRefund({ amount: 3_000, restock: true });
        await untilNeeds('refund-stuck');
      },
      offers: ['ops retry-refund'],
      follow: fixAndRun('ops retry-refund'),
      ...REFUNDED,
      stock: ['reserve', 'release'],
    },
    'a confirmed order’s failed refund, for which the runbook has the command': {
      async arrange() {
        await placeUntil('confirmed');
        await cli('refund', orderId, '--amount', '1000');
        await atProvider('refund-result', FAILED);
        await until(async () => (await refunds())[0]?.status === 'failed');
      },
      offers: [],
      shows: /failure code: expired_or_canceled_card/,
      async follow() {
        const { refundId } = (await refunds())[0]!;
        await cli('ops', 'resolve-refund', orderId, refundId, '--paid-outside', '--why', 'advised');
      },
      refunded: 0,
      says: payOutside('$10.00'),
    },
    'a possible duplicate, if the customer is owed both': {
      arrange: stickDuplicate,
      offers: ['ops retry-refund'],
      shows: /Only if the customer is owed both: npx .* --in-addition-to re_/,
      follow: fixAndRun('ops retry-refund'),
      refunded: 2_000,
      says: /Charged \$30.00, refunded \$20.00$/m,
    },
    'money that is kept after a failed refund': {
      arrange: keepAfterFailure,
      offers: KEPT,
      follow: () => run('refund'),
      ...REFUNDED,
    },
    'the same, paid by other means': {
      arrange: keepAfterFailure,
      offers: KEPT,
      follow: () => run('ops resolve'),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'kept money whose refund is stuck': {
      async arrange() {
        await keepAfterFailure();
        await reject('refund');
        await run('refund', '--wait', '0');
        await untilNeeds('refund-stuck');
      },
      offers: ['ops retry-refund'],
      shows: /last error of refund: .* 400[^]*refund of \$30.00 stuck/,
      follow: fixAndRun('ops retry-refund'),
      ...REFUNDED,
    },
    'kept money whose refund has failed too': {
      async arrange() {
        await keepAfterFailure();
        await run('refund');
        await atProvider('refund-result', { ...FAILED, failureCode: 'lost_or_stolen_card' });
        await untilNeeds('money-kept');
      },
      offers: ['ops resolve'],
      shows: /failure code: lost_or_stolen_card[^]*has failed too/,
      follow: () => run('ops resolve'),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'money that is kept after a late payment': {
      arrange: keepLatePayment,
      offers: KEPT,
      follow: () => run('refund'),
      ...REFUNDED,
    },
    'money that is kept after a won dispute, paid by other means': {
      arrange: () => keepAfterWin(3_000),
      offers: KEPT,
      follow: () => run('ops resolve'),
      refunded: 0,
      says: /Pay the rest of \$30.00 outside the provider/,
    },
    'money that is kept after a won dispute of a part': {
      arrange: () => keepAfterWin(500),
      offers: KEPT,
      follow: () => run('refund'),
      refunded: 500,
      says: payOutside('$25.00'),
    },
    'a dispute of the whole charge, which is then won': {
      arrange: () => dispute(3_000),
      offers: ['ops retry'],
      shows: /Do not return that amount again/,
      async follow() {
        await atProvider('dispute', { status: 'won' });
        await run('ops retry');
      },
      ...REFUNDED,
    },
    'a dispute of a part': {
      arrange: () => dispute(500),
      offers: STUCK,
      shows: /leaves \$25.00 owed/,
      follow: () => run('ops resolve'),
      refunded: 0,
      says: payOutside('$25.00'),
    },
    'a held compensation, by a refund at the provider': {
      arrange: holdCompensation,
      offers: STUCK,
      shows: /Pay \$30.00 now, as a refund in the provider's dashboard/,
      follow: () => atProvider('refunds', { amount: 3_000 }),
      refunded: 3_000,
      says: /Pay nothing: the provider has refunded it/,
    },
    'a held compensation, by lifting its hold': {
      arrange: holdCompensation,
      offers: STUCK,
      follow: () => run('ops retry'),
      ...REFUNDED,
    },
    'a held compensation, paid by other means': {
      arrange: holdCompensation,
      offers: STUCK,
      follow: () => run('ops resolve'),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'a held refund, by lifting its hold': {
      arrange: holdRefund,
      offers: HELD_REFUND,
      shows: /Pay \$10.00 now, as a refund in the provider's dashboard/,
      follow: () => run('ops retry-refund'),
      refunded: 1_000,
      says: /Charged \$30.00, refunded \$10.00$/m,
    },
    'a held refund, paid by other means': {
      arrange: holdRefund,
      offers: HELD_REFUND,
      follow: () => run('ops resolve-refund'),
      refunded: 0,
      says: payOutside('$10.00'),
    },
    'a held refund beside a smaller one from the dashboard, if the customer is owed both': {
      async arrange() {
        await holdRefund();
        await atProvider('refunds', { amount: 400 });
        await until(async () => (await refunds())[0]?.steps[0]?.hold?.amountDue === 600);
      },
      offers: HELD_REFUND,
      shows: /Pay \$6.00 now[^]*--lift-hold --in-addition-to re_/,
      follow: () => run('ops retry-refund'),
      refunded: 1_400,
      says: /Charged \$30.00, refunded \$14.00$/m,
    },
  };

  for (const [name, state] of Object.entries(STATES)) {
    it(`settles ${name}`, async () => {
      await state.arrange();
      const before = await screen();
      assert.deepEqual(commandsOn(before).map(nameOf), state.offers, before);
      if (state.shows) assert.match(before, state.shows);

      await state.follow();

      await untilOrder(({ status, attention }) => isFinal(status) && attention.length === 0);
      await until(async () => (await refunds()).every(({ status }) => status !== 'pending'));
      let after = '';
      await until(async () => state.says.test((after = await screen()))).catch(() =>
        assert.match(after, state.says),
      );
      assert.deepEqual(commandsOn(after), []);
      const paid = (await payment()).providerRefunds.filter(({ status }) => status !== 'failed');
      assert.equal(
        paid.reduce((sum, { amount }) => sum + amount, 0),
        state.refunded,
      );
      if (state.stock) assert.deepEqual(await stack.inventory.kinds(orderId), state.stock);
      const { createdAt, hasUnpaidResolve } = await order();
      const { out } = await cli('audit', '--from', createdAt);
      assert.match(out, /Orders: [1-9]/);
      assert.ok(!out.includes(orderId) && !hasUnpaidResolve, out);
    });
  }
});
