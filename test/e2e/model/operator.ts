import assert from 'node:assert/strict';
import { until } from '../../support/until.js';
import type { Debt, StepView, Subject, View } from './subject.js';

export type Action = 'retry' | 'resolve';

/** A request that the API accepted with a 202. Its `why` is unique. */
interface Accepted {
  readonly action: Action;
  readonly body: { readonly why: string; readonly step?: string };
}

export type Operator = ReturnType<typeof operatorOf>;

/**
 * Simulates an operator who follows the runbook and trusts the API. The services do not see what
 * the operator returns by hand. Each read of the saga also checks the invariants that must always
 * hold.
 *
 * @param namesRefundSteps false for a release whose refund routes take no `step`.
 */
export function operatorOf(subject: Subject, namesRefundSteps: boolean) {
  const { stack, services, type, path, debts, log } = subject;
  const accepted: Accepted[] = [];
  const byHand = new Map<string, number>();
  let actions = 0;
  let lastSeen = '';

  const newReason = (action: Action): string => `${action} ${++actions}`;

  async function send({ action, body }: Accepted): Promise<boolean> {
    const url = type === 'order' ? `${path}/undo/${action}` : `${path}/${action}`;
    const { status, text } = await stack.send(url, { token: 'ops-token', body });
    log.push(`${action} ${JSON.stringify(body)}: ${status}`);
    assert.ok([202, 404, 409, 503].includes(status), `The API returned ${status}: ${text}`);
    return status === 202;
  }

  /** @returns whether the API accepted it. */
  async function request(action: Action, step: string, namesStep = true): Promise<boolean> {
    const hasStep = type === 'order' || (namesStep && namesRefundSteps);
    const sent = { action, body: { why: newReason(action), ...(hasStep && { step }) } };
    const isAccepted = await send(sent);
    if (isAccepted) accepted.push(sent);
    return isAccepted;
  }

  /** Reads the saga, and pays by hand if the runbook says so. */
  async function look(): Promise<View | undefined> {
    const view = await subject.read();
    const seen = view === undefined ? 'not found' : summaryOf(view);
    if (seen !== lastSeen) log.push(`  reads ${(lastSeen = seen)}`);
    for (const debt of debts) {
      const step = view?.steps.find(({ name }) => name === debt.step);
      if (step !== undefined && !byHand.has(debt.step)) await followRunbook(debt, step);
      const { owed, returned } = await debt.balance();
      const manual = byHand.get(debt.step) ?? 0;
      assert.ok(
        returned + manual <= owed,
        `Returned twice: ${debt.step} owes ${owed}, the service returned ${returned} and the operator ${manual}.`,
      );
      assert.ok(
        step?.state !== 'done' || returned === owed,
        `Done without a ledger entry: ${debt.step} owes ${owed}, and the service returned ${returned}.`,
      );
    }
    const reasons = view?.steps.flatMap((step) => [...new Set(reasonsOf(step))]) ?? [];
    assert.ok(new Set(reasons).size === reasons.length, 'One request acted on two steps.');
    return view;
  }

  async function followRunbook(debt: Debt, { state, outcomeUnknown }: StepView): Promise<void> {
    const isUnknown =
      state === 'resolved' ? outcomeUnknown : type === 'refund' && state === 'unknown';
    if (state !== 'resolved' && !isUnknown) return;
    if (isUnknown) await until(() => haveCallsEnded(debt));
    const { owed, returned } = await debt.balance();
    const amount = isUnknown && returned > 0 ? 0 : owed;
    byHand.set(debt.step, amount);
    log.push(`the operator returns ${amount} by hand for ${debt.step}`);
  }

  /** A call without a status is still in flight, unless it took effect and lost its response. */
  async function haveCallsEnded({ service, operation, balance }: Debt): Promise<boolean> {
    await services.releaseHeldCalls();
    const calls = await service.calls(subject.orderId);
    const { owed, returned } = await balance();
    return (
      returned === owed ||
      calls.every((call) => call.operation !== operation || call.status !== null)
    );
  }

  return {
    request,
    look,
    newReason,
    acceptedReasons: (): string[] => accepted.map(({ body }) => body.why),
    returnedByHand: (step: string): number => byHand.get(step) ?? 0,

    /** Sends the first accepted resolve again, as a client does that lost the response. @returns false if there is none. */
    async repeatResolve(): Promise<boolean> {
      const first = accepted.find(({ action }) => action === 'resolve');
      if (first !== undefined) await send(first);
      return first !== undefined;
    },
  };
}

export const reasonsOf = ({ interventions = [] }: StepView): string[] =>
  interventions.map(({ why }) => why);

const summaryOf = ({ status, steps }: View): string =>
  `${status}: ${steps.map((step) => `${step.name} ${step.state}${step.outcomeUnknown ? ' (outcome unknown)' : ''} [${reasonsOf(step).join(', ')}]`).join('; ')}`;
