/** The cards of an order's debts. They follow from its documents and the reader's name, and from nothing else. */
import { whyStuck } from '../../client/advice.ts';
import { instructionFor, isShown } from '../../client/instructions.ts';
import type { OrderFacts, Reader } from '../../client/instructions.ts';
import { goodsInstruction, goodsOf } from '../../client/rejected-returns.ts';
import type { Debt, DebtAction } from '../../domain/account/index.ts';
import { callsOf, hasDebt, lastResolveOf } from './calls.ts';
import type { DebtCall } from './calls.ts';

export interface DebtCard {
  readonly call: DebtCall;
  readonly title: string;
  readonly needsOperator: boolean;
  /** Why its call is stuck. */
  readonly cause: string | undefined;
  readonly instruction: string;
  /** What becomes of the goods of a rejected return. */
  readonly goods: string | undefined;
  /** The action that `next` asks for. A payment in the dashboard has none, and neither has a choice between two. */
  readonly main: DebtAction | undefined;
}

const HEADINGS: Readonly<Partial<Record<Debt['state'], string>>> = {
  stuck: 'needs an operator',
  held: 'is held',
  failed: 'did not reach the customer',
  kept: 'needs an operator',
};

export function cardsOf(facts: OrderFacts, reader: Reader | undefined): DebtCard[] {
  const { order } = facts;
  return callsOf(facts)
    .filter(hasDebt)
    .filter(hasCard)
    .map((call) => {
      const { name, step, lastError, debt } = call;
      const heading = HEADINGS[debt.state];
      const goods = goodsOf(order, debt.refundId);
      return {
        call,
        title: heading ? `${name} ${heading}` : name,
        needsOperator: heading !== undefined,
        cause: debt.state === 'stuck' && !debt.stop ? whyStuck(step.name, lastError) : undefined,
        instruction: instructionFor(debt, order, reader),
        goods: goods?.isDue === false ? goodsInstruction(goods) : undefined,
        main: mainActionOf(debt),
      };
    });
}

/** A refund that is on its way needs nobody. */
const hasCard = (call: DebtCall): boolean =>
  call.debt.state === 'open' ? lastResolveOf(call) !== undefined : isShown(call.debt);

function mainActionOf({ state, next, actions, stop }: Debt): DebtAction | undefined {
  if (next.do === 'retry') return 'retry';
  if (next.do === 'decide' && actions.includes('decide')) return 'decide';
  if (next.do === 'decide') return state === 'stuck' && !stop ? 'resolve' : undefined;
  if (next.do !== 'pay' || next.way === 'dashboard') return undefined;
  return next.way === 'outside' ? 'pay-outside' : 'refund';
}
