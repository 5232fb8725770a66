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
const payOutside = (amount: string) =>
  new RegExp(`You took on \\${amount} on .*, to pay outside the provider`);

interface State {
  readonly arrange: () => Promise<unknown>;
  /** The commands that `status` prints, without the order, the refund and the reason. */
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
  const nameOf = (line: string): string =>
    line
      .replace(/ ORD-\S+(?: REF-\S+)?| --why "…"| --operator/g, '')
      .replace(/\b(?:REF-|re_)\S+/g, 'ID');

  /** Runs the printed command of that name, with a reason in place of the dots. @returns its output. */
  async function run(name: string, ...more: string[]): Promise<string> {
    const text = await screen();
    const line = commandsOn(text).find((one) => nameOf(one) === name);
    assert.ok(line !== undefined, text);
    const { exitCode, out, err } = await cli(...line.replace('"…"', 'advised').split(' '), ...more);
    assert.equal(exitCode, 0, out + err);
    return out;
  }

  /** Runs a printed command, and checks what it tells its operator. */
  const runAndRead = (name: string, says: RegExp) => async () =>
    assert.match(await run(name), says);

  async function assertAgreed(): Promise<void> {
    const explained = await cli('explain', orderId);
    assert.equal(explained.exitCode, 0, explained.out);
    const { createdAt, hasUnpaidResolve } = await order();
    const { out } = await cli('audit', '--from', createdAt);
    assert.match(out, /Orders: [1-9]/);
    assert.ok(!out.includes(orderId) && !hasUnpaidResolve, out);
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
  async function stickDuplicate(amount = 1_000): Promise<void> {
    await stickRefund();
    await atProvider('refunds', { amount });
    await clearFaults(stack);
    await cli('ops', 'retry-refund', orderId, (await refunds())[0]!.refundId, '--why', 'fixed');
    await until(async () => /^Not sent/.test((await refunds())[0]?.steps[0]?.lastError ?? ''));
    assert.equal((await payment()).providerRefunds.length, 1);
  }

  async function holdCompensation(): Promise<void> {
    await stickCompensation();
    await cli('ops', 'resolve', orderId, 'payment', '--why', 'in the dashboard');
  }

  async function holdRefund(...more: string[]): Promise<void> {
    await stickRefund();
    await clearFaults(stack);
    const { refundId } = (await refunds())[0]!;
    await cli('ops', 'resolve-refund', orderId, refundId, '--why', 'in the dashboard', ...more);
  }

  async function holdBesideDashboard(amount: number): Promise<void> {
    await holdRefund('--who', 'ada');
    await atProvider('refunds', { amount });
    await until(async () => (await refunds())[0]?.steps[0]?.hold?.amountDue === 1_000 - amount);
  }

  async function failRefund(): Promise<void> {
    await placeUntil('confirmed');
    await cli('refund', orderId, '--amount', '1000');
    await atProvider('refund-result', FAILED);
    await until(async () => (await refunds())[0]?.debt?.state === 'failed');
  }

  async function failAndRefundAtProvider(amount: number): Promise<void> {
    await failRefund();
    await atProvider('refunds', { amount });
    await until(async () => (await refunds())[0]?.debt?.next.do === 'decide');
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

  const [RETRY, RESOLVE] = ['ops retry payment', 'ops resolve payment'];
  const outside = (amount: number) => `${RESOLVE} --paid-outside --amount ${amount}`;
  const kept = (amount = 3_000) => [RESOLVE, outside(amount), 'refund'];
  const STUCK = [RETRY, RESOLVE, outside(3_000)];
  const HELD = [`${RETRY} --lift-hold`, outside(3_000)];

  const RETRY_REFUND = 'ops retry-refund --step refund';
  const LIFT = 'ops retry-refund --lift-hold';
  const [RESOLVE_REFUND, WITHDRAW] = ['ops resolve-refund', 'ops withdraw-refund'];
  const REPLACE = 'refund --replaces ID';
  const both = (name: string) => `${name} --in-addition-to ID`;
  const refundOutside = (amount: number) => `${RESOLVE_REFUND} --paid-outside --amount ${amount}`;
  const stuckRefund = (amount = 1_000) => [
    RETRY_REFUND,
    RESOLVE_REFUND,
    refundOutside(amount),
    WITHDRAW,
  ];
  const failedRefund = (amount = 1_000) => [refundOutside(amount), REPLACE, WITHDRAW];
  const HELD_REFUND = [LIFT, refundOutside(1_000), WITHDRAW];
  const DUPLICATE = [both(RETRY_REFUND), RESOLVE_REFUND, both(RESOLVE_REFUND), WITHDRAW];
  const IS_PAID = [...DUPLICATE.slice(0, -1), both(refundOutside(1_000)), WITHDRAW];
  const PARTLY_PAID = [refundOutside(300), both(refundOutside(1_000)), WITHDRAW];
  const [PAID_BY, OTHER_MONEY] = ['ops decide-refund --paid-by ID', both('ops decide-refund')];
  const IN_QUESTION = [PAID_BY, OTHER_MONEY, WITHDRAW];

  const REFUNDED = { refunded: 3_000, says: /Refunded \$30.00/ };
  const refundedOnly = (dollars: number) => ({
    refunded: dollars * 100,
    says: new RegExp(`Charged \\$30.00, refunded \\$${dollars}.00$`, 'm'),
  });

  const STATES: Record<string, State> = {
    'a stuck refund of a compensation': {
      arrange: stickCompensation,
      offers: STUCK,
      follow: () => run(RETRY),
      ...REFUNDED,
    },
    'the same, if it can never succeed': {
      arrange: stickCompensation,
      offers: STUCK,
      follow: runAndRead(outside(3_000), /^You took on .* Pay \$30.00 now, outside the provider/m),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'the same, through the dashboard': {
      arrange: stickCompensation,
      offers: STUCK,
      async follow() {
        assert.match(await run(RESOLVE), /^Pay \$30.00 now, as a refund in the provider/m);
        await atProvider('refunds', { amount: 3_000 });
      },
      ...REFUNDED,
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
      offers: ['ops retry inventory'],
      follow: fixAndRun('ops retry inventory'),
      ...REFUNDED,
      stock: ['reserve', 'release'],
    },
    'a compensation whose refund is pending': {
      async arrange() {
        await placeUntil('needs_attention', { ...SOLD_OUT, ...SLOW_REFUNDS });
        await untilOrder(({ amountPending }) => amountPending);
      },
      offers: [RETRY, RESOLVE],
      shows: /Pay nothing: the provider's refund is pending/,
      async follow() {
        await run(RETRY);
        await atProvider('refund-result', SUCCEEDED);
      },
      ...REFUNDED,
    },
    'a compensation whose pending refund has failed': {
      arrange: failPendingCompensation,
      offers: STUCK,
      shows: /a retry sends no second one[^]*failure code: expired_or_canceled_card/,
      follow: () => run(outside(3_000)),
      refunded: 0,
      // The calls during the pending refund had no result.
      says: /You took on \$30.00 .* Check the provider first: /,
    },
    'a stuck refund': {
      arrange: stickRefund,
      offers: stuckRefund(),
      follow: fixAndRun(RETRY_REFUND),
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
      offers: ['ops retry-refund --step restock'],
      follow: fixAndRun('ops retry-refund --step restock'),
      ...REFUNDED,
      stock: ['reserve', 'release'],
    },
    'a stuck refund, through the dashboard': {
      arrange: stickRefund,
      offers: stuckRefund(),
      async follow() {
        assert.match(await run(RESOLVE_REFUND), /^Pay \$10.00 now, as a refund in the provider/m);
        await atProvider('refunds', { amount: 1_000 });
      },
      ...refundedOnly(10),
    },
    'a stuck refund that is not owed': {
      arrange: stickRefund,
      offers: stuckRefund(),
      follow: runAndRead(WITHDRAW, /is stored\.\nPay nothing: an operator has withdrawn it\.\n$/),
      refunded: 0,
      says: /withdraw \(\$10.00\) at \S+ by ops: advised/,
    },
    'a stuck refund beside a later one': {
      async arrange() {
        await stickRefund();
        await clearFaults(stack);
        await cli('refund', orderId, '--amount', '500');
      },
      offers: stuckRefund(),
      shows:
        /Check first whether the later refund of \$5.00 \((REF-\w+), [^]*fixed, unless \1 is this money: /,
      async follow() {
        const all = await cli('ops', 'retry-refund', '--all', '--why', 'fixed');
        assert.match(all.out, new RegExp(`^${orderId} \\S+ skipped. Check first`, 'm'));
        assert.match(await run(RETRY_REFUND), /also gets the later \$5.00 \(REF-/);
      },
      ...refundedOnly(15),
    },
    'a stuck refund that no longer fits': {
      arrange: () => stickDuplicate(2_500),
      offers: [...DUPLICATE.slice(1, -1), both(refundOutside(500)), WITHDRAW],
      shows: /It cannot be sent in addition/,
      async follow() {
        assert.match(await run(both(RESOLVE_REFUND)), /^Pay \$5.00 now/m);
        await atProvider('refunds', { amount: 500 });
      },
      ...REFUNDED,
    },
    'a failed refund, paid by other means': {
      arrange: failRefund,
      offers: failedRefund(),
      shows: /failure code: expired_or_canceled_card[^]*Replace it with a new refund of \$10.00/,
      follow: runAndRead(
        refundOutside(1_000),
        /^You took on .* Pay \$10.00 now, outside the provider/m,
      ),
      refunded: 0,
      says: payOutside('$10.00'),
    },
    'a failed refund, by replacing it': {
      arrange: failRefund,
      offers: failedRefund(),
      follow: runAndRead(REPLACE, /amount +\$10.00\n +replaces +REF-/),
      refunded: 1_000,
      says: /^(?![^]*Pay nothing)[^]*replaces REF-/,
    },
    'a failed refund that is not owed': {
      arrange: failRefund,
      offers: failedRefund(),
      follow: runAndRead(WITHDRAW, /Pay nothing: an operator has withdrawn it/),
      refunded: 0,
      says: /withdraw \(\$10.00\) at/,
    },
    'a failed refund from the dashboard': {
      async arrange() {
        await placeUntil('confirmed');
        await atProvider('refunds', { amount: 1_000 });
        await untilOrder(({ amountRefunded }) => amountRefunded);
        await atProvider('refund-result', FAILED);
        await untilOrder(({ debts }) => debts);
      },
      offers: failedRefund(),
      shows: /made at the provider: re_[^]*Replace it with a new refund of \$10.00/,
      follow: () => run(REPLACE),
      ...refundedOnly(10),
    },
    'a failed refund that a later one has paid in part': {
      arrange: () => failAndRefundAtProvider(600),
      offers: IN_QUESTION,
      shows: /did not get \$10.00 .* Decide whether a later refund has paid that: \$6.00 \(re_/,
      async follow() {
        assert.match(await run(PAID_BY), /Replace it with a new refund of \$4.00/);
        await assertAgreed();
        assert.match(
          await run(refundOutside(400)),
          /^You took on .* Pay \$4.00 now, outside the provider/m,
        );
      },
      refunded: 600,
      says: /decide \(\$6.00 paid by re_\w+\) at \S+ by ops: advised\n +You took on \$4.00/,
    },
    'a failed refund beside a later one that is other money': {
      arrange: () => failAndRefundAtProvider(1_500),
      offers: IN_QUESTION,
      async follow() {
        assert.match(await run(OTHER_MONEY), /Replace it with a new refund of \$10.00/);
        await run(REPLACE);
      },
      refunded: 2_500,
      says: /decide \(in addition to re_\w+\) at/,
    },
    'a possible duplicate, if the customer is owed both': {
      arrange: stickDuplicate,
      offers: IS_PAID,
      shows: /Only if the customer is owed both, \$20.00 in all: npx .* --in-addition-to re_/,
      follow: runAndRead(both(RETRY_REFUND), /: \$20.00 in all/),
      ...refundedOnly(20),
    },
    'a possible duplicate, if it is the same money': {
      arrange: stickDuplicate,
      offers: IS_PAID,
      follow: runAndRead(RESOLVE_REFUND, /^Pay nothing: the provider has refunded it/m),
      ...refundedOnly(10),
    },
    'a stuck refund of which the dashboard has paid a part': {
      arrange: () => stickDuplicate(700),
      offers: [...DUPLICATE.slice(0, -1), ...PARTLY_PAID],
      follow: runAndRead(
        refundOutside(300),
        /^You took on .* Pay \$3.00 now, outside the provider/m,
      ),
      refunded: 700,
      says: payOutside('$3.00'),
    },
    'the same, if that is other money': {
      arrange: () => stickDuplicate(700),
      offers: [...DUPLICATE.slice(0, -1), ...PARTLY_PAID],
      follow: runAndRead(
        both(refundOutside(1_000)),
        /^You took on .* Pay \$10.00 now, outside the provider/m,
      ),
      refunded: 700,
      says: payOutside('$10.00'),
    },
    'money that is kept after a failed refund': {
      arrange: keepAfterFailure,
      offers: kept(),
      follow: () => run('refund'),
      ...REFUNDED,
    },
    'the same, paid by other means': {
      arrange: keepAfterFailure,
      offers: kept(),
      follow: () => run(outside(3_000)),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'the same, paid through the dashboard': {
      arrange: keepAfterFailure,
      offers: kept(),
      async follow() {
        assert.match(await run(RESOLVE), /^You took on .* Pay \$30.00 now, as a refund in the/m);
        await atProvider('refunds', { amount: 3_000 });
      },
      ...REFUNDED,
    },
    'kept money whose refund is stuck': {
      async arrange() {
        await keepAfterFailure();
        await reject('refund');
        await run('refund', '--wait', '0');
        await untilNeeds('refund-stuck');
      },
      offers: stuckRefund(3_000),
      shows: /last error of refund: .* 400[^]*refund of \$30.00 stuck/,
      follow: fixAndRun(RETRY_REFUND),
      ...REFUNDED,
    },
    'kept money whose refund has failed too': {
      async arrange() {
        await keepAfterFailure();
        await run('refund');
        await atProvider('refund-result', { ...FAILED, failureCode: 'lost_or_stolen_card' });
        await untilNeeds('money-kept');
      },
      offers: kept(),
      shows: /a new refund cannot return it[^]*failure code: lost_or_stolen_card/,
      follow: () => run(outside(3_000)),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'money that is kept after a late payment': {
      arrange: keepLatePayment,
      offers: kept(),
      follow: () => run('refund'),
      ...REFUNDED,
    },
    'money that is kept after a won dispute, paid by other means': {
      arrange: () => keepAfterWin(3_000),
      offers: kept(),
      follow: () => run(outside(3_000)),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'money that is kept after a won dispute of a part': {
      arrange: () => keepAfterWin(500),
      offers: kept(500),
      follow: () => run('refund'),
      refunded: 500,
      says: payOutside('$25.00'),
    },
    'a dispute of the whole charge, which is then won': {
      arrange: () => dispute(3_000),
      offers: [RETRY, RESOLVE],
      shows: /Do not return that amount again[^]*To stop the call: /,
      async follow() {
        await atProvider('dispute', { status: 'won' });
        await run(RETRY);
      },
      ...REFUNDED,
    },
    'a dispute of a part': {
      arrange: () => dispute(500),
      offers: [RETRY, RESOLVE, outside(2_500)],
      shows: /pay the \$25.00 that is left/,
      follow: () => run(outside(2_500)),
      refunded: 0,
      says: payOutside('$25.00'),
    },
    'a held compensation, by a refund at the provider': {
      arrange: holdCompensation,
      offers: HELD,
      shows: /Pay \$30.00 now, as a refund in the provider's dashboard/,
      follow: () => atProvider('refunds', { amount: 3_000 }),
      refunded: 3_000,
      says: /Refunded \$30.00/,
    },
    'a held compensation, by lifting its hold': {
      arrange: holdCompensation,
      offers: HELD,
      follow: () => run(`${RETRY} --lift-hold`),
      refunded: 3_000,
      says: /hold at \S+ by ops: in the dashboard\n +lift at \S+ by ops: advised[^]*Refunded \$30.00/,
    },
    'a held compensation, paid by other means': {
      arrange: holdCompensation,
      offers: HELD,
      follow: () => run(outside(3_000)),
      refunded: 0,
      says: payOutside('$30.00'),
    },
    'a held refund, by lifting its hold': {
      arrange: holdRefund,
      offers: HELD_REFUND,
      shows: /Pay \$10.00 now, as a refund in the provider's dashboard/,
      follow: () => run(LIFT),
      refunded: 1_000,
      says: /in the dashboard\n +lift at \S+ by ops: advised[^]*refunded \$10.00$/m,
    },
    'a held refund, paid by other means': {
      arrange: holdRefund,
      offers: HELD_REFUND,
      follow: () => run(refundOutside(1_000)),
      refunded: 0,
      says: payOutside('$10.00'),
    },
    'a held refund that is not owed': {
      arrange: holdRefund,
      offers: HELD_REFUND,
      shows: /held by a resolve at \S+ by ops: in the dashboard/,
      follow: () => run(WITHDRAW),
      refunded: 0,
      says: /withdraw \(\$10.00\) at/,
    },
    'a held refund beside a smaller one from the dashboard, if the customer is owed both': {
      arrange: () => holdBesideDashboard(700),
      offers: [both(LIFT), ...PARTLY_PAID],
      shows: /Pay \$3.00 now[^]*owed both, \$17.00 in all: .*--lift-hold --in-addition-to re_/,
      follow: () => run(both(LIFT)),
      ...refundedOnly(17),
    },
    'a hold that a pending refund pays': {
      async arrange() {
        await holdRefund();
        await atProvider('refunds', { amount: 1_000, pendingReason: 'processing' });
        await until(async () => (await refunds())[0]?.steps[0]?.hold?.amountDue === 0);
      },
      offers: [both(LIFT), both(refundOutside(1_000)), WITHDRAW],
      shows: /Pay nothing: the provider's refund is pending[^]*refund of \$10.00 pending/,
      async follow() {
        await assertAgreed();
        await atProvider('refund-result', SUCCEEDED);
      },
      ...refundedOnly(10),
    },
  };

  for (const [name, state] of Object.entries(STATES)) {
    it(`settles ${name}`, async () => {
      await state.arrange();
      const before = await screen();
      assert.deepEqual(commandsOn(before).map(nameOf), state.offers, before);
      if (state.shows) assert.match(before, state.shows);
      const sentences = before.match(/[A-Z][^.\n]{30,}\.(?=\s)/g) ?? [];
      assert.deepEqual(sentences, [...new Set(sentences)]);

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
      await assertAgreed();
    });
  }

  it('sees that a customer may be paid twice, until an operator acknowledges it', async () => {
    await stickRefund();
    await run(refundOutside(1_000));
    await clearFaults(stack);
    await atProvider('refunds', { amount: 3_000 });
    await untilNeeds('overpaid');

    for (const name of ['status', 'list-refunds', 'explain']) {
      const { out, err } = await cli(name, orderId);
      assert.equal(out.match(/The customer may have \$10.00 too much/g)?.length, 1, out);
      assert.deepEqual(commandsOn(err).map(nameOf), ['ops acknowledge']);
    }
    assert.match(await run('ops acknowledge'), /is acknowledged/);

    const after = await screen();
    assert.match(after, /acknowledge at \S+ by ops: advised/);
    assert.doesNotMatch(after, /too much|npx/);
    const again = await cli('ops', 'acknowledge', orderId, '--why', 'again');
    assert.match(again.err, /409 order-not-overpaid/);
  });

  it('must name what is due, and lift a colleague’s hold', async () => {
    await holdBesideDashboard(700);
    const { refundId } = (await refunds())[0]!;
    const asBen = (name: string, ...more: string[]) =>
      cli('ops', name, orderId, refundId, '--why', 'mine', '--who', 'ben', ...more);

    const [withdrawn, tooMuch] = [
      await asBen('withdraw-refund'),
      await asBen('resolve-refund', '--paid-outside', '--lift-hold', '--amount', '1000'),
    ];
    const lifted = await asBen('withdraw-refund', '--lift-hold');

    assert.deepEqual([withdrawn.exitCode, tooMuch.exitCode, lifted.exitCode], [3, 3, 0]);
    assert.match(withdrawn.err, /Ask them first/);
    assert.match(tooMuch.err, /\$3.00 of \$10.00 is due/);
    assert.match(await screen(), /by ada .*\n +lift at \S+ by ben [^]*withdraw \(\$10.00\)/);
    await assertAgreed();
  });

  it('is told to replace a refund that has failed, but not one that is withdrawn', async () => {
    await placeUntil('confirmed');
    const refund = () => cli('refund', orderId, '--amount', '1000', '--key', orderId);
    await refund();
    await atProvider('refund-result', FAILED);
    await untilOrder(({ debts }) => debts);

    const failed = await refund();
    await run(WITHDRAW);
    const withdrawn = await refund();

    assert.deepEqual([failed.exitCode, withdrawn.exitCode], [1, 1]);
    assert.match(failed.err, /To refund it: npx order-saga refund \S+ --replaces REF-/);
    assert.match(withdrawn.out, /withdraw \(\$10.00\) at \S+ by ops: advised/);
    assert.doesNotMatch(withdrawn.err, /again|--replaces/);
  });
});
