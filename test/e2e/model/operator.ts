import assert from 'node:assert/strict';
import type { Next } from '../../../src/domain/account/index.ts';
import { until } from '../../support/until.ts';
import type { Debt, Start, StepView, Subject, View } from './subject.ts';

export type Action = 'retry' | 'resolve';

/** A request that the API accepted with a 202. Its `why` is unique. */
interface Accepted {
  readonly action: Action;
  readonly body: {
    readonly why: string;
    readonly step?: string;
    readonly paidOutside?: true;
    readonly amount?: number;
  };
}

type Payable = Extract<Next, { do: 'pay' | 'taken-on' }>;

/** A call that is not held has ended by then. */
const LONGEST_CALL_MS = 10_000;

export type Operator = ReturnType<typeof operatorOf>;

/**
 * Simulates an operator who follows the debt's `next` and trusts the API. The services do not see what
 * the operator returns by hand. Each read of the saga also checks the invariants that must always
 * hold.
 */
export function operatorOf(subject: Subject, way: Start['way']) {
  const { stack, services, type, path, debts, provider, log } = subject;
  const [money] = debts;
  const accepted: Accepted[] = [];
  /** The reasons of the resolves that have only held their call so far. No history has them, and they may never take effect. */
  const held = new Set<string>();
  const byHand = new Map<string, number>();
  /** `taken-on` stays for good, so the operator remembers that they have paid it, or had nothing to pay. */
  let hasPaid = false;
  let actions = 0;
  let lastSeen = '';

  const newReason = (action: Action): string => `${action} ${++actions}`;

  async function send({ action, body }: Accepted): Promise<boolean> {
    const url = type === 'order' ? `${path}/undo/${action}` : `${path}/${action}`;
    const { status, text, json } = await stack.send(url, { token: 'ops-token', body });
    log.push(`${action} ${JSON.stringify(body)}: ${status}`);
    assert.ok([202, 404, 409, 503].includes(status), `The API returned ${status}: ${text}`);
    if (status !== 202 || action === 'retry') return status === 202;
    if (await isHeld(body, json['debt'] as View['debt'])) held.add(body.why);
    // It has taken on a debt that came back.
    if ((json['status'] === 'cancelled' || body.paidOutside) && (await provider.read()).hasComeBack)
      hasPaid = false;
    return true;
  }

  /** The response about an order has no debt. By the next read, a call in flight may have ended the hold. */
  async function isHeld({ step, paidOutside }: Accepted['body'], debt: View['debt']) {
    if (type === 'refund') return debt?.state === 'held';
    if (step !== money.step || paidOutside) return false;
    const view = await subject.read();
    return view?.debt?.state === 'held' || moneyStepIn(view)?.state === 'done';
  }

  /** @returns whether the API accepted it. */
  async function request(action: Action, step: string, namesStep = true): Promise<boolean> {
    const hasStep = type === 'order' || namesStep;
    const sent = { action, body: { why: newReason(action), ...(hasStep && { step }) } };
    const outside = { action, body: { ...sent.body, paidOutside: true } } as const;
    // With a refund in the dashboard, `paidOutside` would be the decision to pay both.
    const paysOutside =
      action === 'resolve' && way === 'paidOutside' && !(await provider.read()).hasDashboardRefund;
    for (const one of paysOutside ? [outside, sent] : [sent]) {
      if (!(await send(one))) continue;
      accepted.push(one);
      return true;
    }
    return false;
  }

  const moneyStepIn = (view: View | undefined) =>
    view?.steps.find(({ name }) => name === money.step);
  const isSettled = (step: StepView | undefined) =>
    ['done', 'resolved', 'refused'].includes(step?.state ?? '');

  /** Reads the saga, and returns by hand what it says to. */
  async function look(): Promise<View | undefined> {
    const view = await subject.read();
    const seen = view === undefined ? 'not found' : summaryOf(view);
    if (seen !== lastSeen) log.push(`  reads ${(lastSeen = seen)}`);
    for (const why of view?.steps.flatMap(reasonsOf) ?? []) held.delete(why);
    if (view) await followNext(view);
    for (const debt of debts) {
      const step = view?.steps.find(({ name }) => name === debt.step);
      if (step && debt !== money && !byHand.has(debt.step)) await returnStock(debt, step);
      const { owed, returned } = await debt.balance();
      const manual = byHand.get(debt.step) ?? 0;
      assert.ok(
        returned + manual <= owed,
        `Returned twice: ${debt.step} owes ${owed}, the service returned ${returned} and the operator ${manual}.`,
      );
      assert.ok(
        step?.state !== 'done' ||
          returned === owed ||
          (debt === money && (await provider.read()).hasComeBack),
        `Done without a ledger entry: ${debt.step} owes ${owed}, and the service returned ${returned}.`,
      );
    }
    const reasons = view?.steps.flatMap((step) => [...new Set(reasonsOf(step))]) ?? [];
    assert.ok(new Set(reasons).size === reasons.length, 'One request acted on two steps.');
    return view;
  }

  /** A debt that has come back stays unpaid, so that the trial can check its report. */
  async function followNext(view: View): Promise<void> {
    const { state, next } = view.debt ?? {};
    const { hold, state: stepState } = moneyStepIn(view) ?? {};
    const paysNothing = next?.do === 'nothing' || isPending(next);
    if (paysNothing && state === 'closed' && stepState === 'resolved') hasPaid = true;
    if (next?.do !== 'pay' && next?.do !== 'taken-on') return;
    if (state === 'held' && hold) await followHold(hold.why, next);
    else if (state === 'closed' && !hasPaid) await pay(money, await amountOf(next));
  }

  /** The operator refunds what is due in the dashboard, or says that a bank transfer will follow. */
  async function followHold(why: string, next: Payable): Promise<void> {
    if (way !== 'dashboard') {
      const index = accepted.findIndex(({ body }) => body.why === why);
      const body = { ...accepted[index]!.body, paidOutside: true, amount: next.amount } as const;
      if (!held.has(why) || !(await send({ action: 'resolve', body }))) return;
      accepted[index] = { action: 'resolve', body };
      held.delete(why);
      return;
    }
    // The hold may not show yet what the operator has paid.
    const amount = await amountOf(next, hasPaid);
    if (amount > 0) await pay(money, amount);
  }

  /** Without a doubt, `next` promises that no call has taken effect, so the operator does not look for one. */
  async function amountOf({ amount, doubt }: Payable, checksProvider = false): Promise<number> {
    if (doubt) await until(() => haveCallsEnded(money));
    else if (!checksProvider) return amount;
    const { owed, returned } = await money.balance();
    return Math.max(0, Math.min(amount, owed - returned));
  }

  async function returnStock(stock: Debt, { state, outcomeUnknown }: StepView): Promise<void> {
    const isUnknown =
      state === 'resolved' ? outcomeUnknown : type === 'refund' && state === 'unknown';
    if (state !== 'resolved' && !isUnknown) return;
    if (isUnknown) await until(() => haveCallsEnded(stock));
    const { owed, returned } = await stock.balance();
    // A known outcome promises that no call has taken effect, so the operator does not look for one.
    await pay(stock, isUnknown ? owed - returned : owed);
  }

  async function pay({ step }: Debt, amount: number): Promise<void> {
    const isInDashboard = step === money.step && way === 'dashboard' && amount > 0;
    hasPaid ||= step === money.step;
    if (isInDashboard) await provider.refundInDashboard(amount);
    byHand.set(step, (byHand.get(step) ?? 0) + (isInDashboard ? 0 : amount));
    log.push(
      `the operator returns ${amount} ${isInDashboard ? 'in the dashboard' : 'by hand'} for ${step}`,
    );
  }

  /** A call without a status is still in flight, unless it has lost its response. */
  async function haveCallsEnded({ service, operation, balance }: Debt): Promise<boolean> {
    const oldMs = Date.now() - LONGEST_CALL_MS;
    await services.releaseHeldCalls();
    const calls = await service.calls(subject.orderId);
    const { owed, returned } = await balance();
    return (
      returned === owed ||
      calls.every(
        (call) =>
          call.operation !== operation || call.status !== null || Date.parse(call.at) < oldMs,
      )
    );
  }

  return {
    request,
    look,
    newReason,
    haveCallsEnded,
    hasResolved: (): boolean => accepted.some(({ action }) => action === 'resolve'),
    hasPaidOutside: (): boolean => accepted.some(({ body }) => body.paidOutside),

    /** Whether a resolve of the money may be stored that the operator has not acted on yet. */
    async isAboutToPay(): Promise<boolean> {
      const view = await look();
      const step = moneyStepIn(view);
      if (step?.hold) return !isPending(view?.debt?.next);
      if (isSettled(step) || hasPaid) return false;
      const ofStock = view?.steps.filter((one) => one !== step).flatMap(reasonsOf) ?? [];
      return accepted.some(
        ({ action, body }) =>
          action === 'resolve' && !held.has(body.why) && !ofStock.includes(body.why),
      );
    },
    acceptedReasons: (): string[] =>
      accepted.map(({ body }) => body.why).filter((why) => !held.has(why)),
    returnedByHand: (step: string): number => byHand.get(step) ?? 0,

    /** Sends the first accepted resolve again, as a client does that lost the response. @returns false if there is none. */
    async repeatResolve(): Promise<boolean> {
      // It would settle the new debt, and no history has a settlement.
      if ((await provider.read()).hasComeBack) return false;
      const first = accepted.find(({ action }) => action === 'resolve');
      if (first !== undefined) await send(first);
      return first !== undefined;
    },
  };
}

export const isPending = (next: Next | undefined): boolean =>
  next?.do === 'wait' && next.because === 'pending';

export const reasonsOf = ({ interventions = [] }: StepView): string[] =>
  interventions.map(({ why }) => why);

const summaryOf = ({ status, steps, debt }: View): string =>
  `${status}: ${steps.map((step) => `${step.name} ${step.state}${step.outcomeUnknown ? ' (outcome unknown)' : ''} [${reasonsOf(step).join(', ')}]`).join('; ')}${debt ? `; ${debt.state}, ${JSON.stringify(debt.next)}` : ''}`;
