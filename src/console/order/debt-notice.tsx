/** One debt of an order: its `next` in words, and a button for each of its `actions`. */
import { whyStuck } from '../../client/advice.ts';
import type { OrderFacts } from '../../client/instructions.ts';
import type { Debt, DebtAction, Next } from '../../domain/account/index.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { lastResolveOf, refundWords } from './calls.ts';
import type { DebtCall } from './calls.ts';
import { Resolver } from './instruction-notices.tsx';
import { ActionButtons, Attempts } from './stuck.tsx';
import type { ActionProps } from './stuck.tsx';

const HEADINGS: Readonly<Partial<Record<Debt['state'], string>>> = {
  stuck: 'needs an operator',
  held: 'is held',
  failed: 'did not reach the customer',
  kept: 'needs an operator',
};

interface DebtNoticeProps extends ActionProps {
  readonly call: DebtCall;
  readonly facts: OrderFacts;
}

export function DebtNotice({ call, facts: { order, refunds }, ...props }: DebtNoticeProps) {
  const { name, step, lastError, isStuck, debt } = call;
  const { state, stop, next, actions } = debt;
  // A refund that is on its way needs nobody.
  if (state === 'open' && !lastResolveOf(call)) return null;
  const heading = HEADINGS[state];
  return (
    <div class={`card debt ${heading ? 'stuck' : 'instruction'}`}>
      <h2>{heading ? `${name} ${heading}` : name}</h2>
      {state === 'stuck' && !stop && <p>{whyStuck(step.name, lastError)}</p>}
      {stop && (
        <p>
          Since it was requested, someone has refunded at the provider:{' '}
          {stop.refunds.map((id) => refundWords(id, refunds)).join(', ')}.
        </p>
      )}
      <p aria-live="polite">
        <strong>{instructionOf(debt, order.currency)}</strong>
      </p>
      <Resolver call={call} />
      {isStuck && heading && <Attempts call={call} />}
      <ActionButtons call={call} actions={actions} primary={actionOf(next)} {...props} />
    </div>
  );
}

/** The action that `next` asks for, if the console has a button for it. */
function actionOf(next: Next): DebtAction | undefined {
  if (next.do === 'retry' || next.do === 'decide') return next.do;
  if (next.do !== 'pay' || next.way === 'dashboard') return undefined;
  return next.way === 'outside' ? 'pay-outside' : 'refund';
}
