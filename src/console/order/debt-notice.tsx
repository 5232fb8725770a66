/** One debt of an order: its `next` in words, and a button for each of its `actions`. */
import { formatMoney } from '../../domain/money.ts';
import type { RefundDocument } from '../documents.ts';
import { Time } from '../labels.tsx';
import type { DebtCard } from './cards.ts';
import { Resolver } from './instruction-notices.tsx';
import { ActionButtons, Attempts } from './stuck.tsx';
import type { ActionProps } from './stuck.tsx';
import { reasonText } from './timeline.ts';

export function DebtNotice({ card, ...props }: ActionProps & { readonly card: DebtCard }) {
  const { call, title, needsOperator, cause, instruction, goods, main } = card;
  return (
    <div class={`card debt ${needsOperator ? 'stuck' : 'instruction'}`}>
      <h2>{title}</h2>
      {call.refund && (
        <p class="quiet">
          <RefundOrigin refund={call.refund} />
        </p>
      )}
      {cause && <p>{cause}</p>}
      <p aria-live="polite">
        <strong>{instruction}</strong>
      </p>
      {goods && <p>{goods}</p>}
      <Resolver call={call} />
      {call.isStuck && needsOperator && <Attempts call={call} />}
      <ActionButtons call={call} actions={call.debt.actions} primary={main} {...props} />
    </div>
  );
}

/** Tells two refunds of one amount apart. */
export function RefundOrigin({ refund }: { readonly refund: RefundDocument }) {
  const { origin, createdAt, reason, failureCode, amount, providerAmount = amount } = refund;
  const whole =
    providerAmount === amount
      ? 'Made'
      : `Part of ${formatMoney(providerAmount, refund.currency)}, made`;
  return (
    <>
      {origin === 'provider' ? `${whole} at the provider` : 'Requested'} on <Time at={createdAt} />
      {reason && (
        <>
          {' '}
          for “<bdi>{reason}</bdi>”
        </>
      )}
      .{failureCode && ` Failure: ${reasonText(failureCode)}.`}
    </>
  );
}
