/** The notices of calls that are stuck, and of an order that is overdue. */
import { overdueAdvice, stoppedAdvice, whyStuck } from '../../client/advice.ts';
import type { DebtAction } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { OrderDocument, RefundDocument } from '../documents.ts';
import { Folded, Time } from '../labels.tsx';
import { openRetryOf } from './calls.ts';
import type { Call } from './calls.ts';

export interface ActionProps {
  /** Whether the token may take this action. */
  readonly may: (action: DebtAction) => boolean;
  readonly onAction: (action: DebtAction, call: Call) => void;
}

interface CallProps {
  readonly call: Call;
}

/** For a call that returns no money. */
export function StuckNotice({ call, ...props }: CallProps & ActionProps) {
  return (
    <div class="card stuck">
      <h2>{call.name} needs an operator</h2>
      <p>{whyStuck(call.step.name, call.lastError)}</p>
      <Attempts call={call} />
      <ActionButtons call={call} actions={['retry', 'resolve']} primary="retry" {...props} />
    </div>
  );
}

/** What has come of the last attempts of a stuck call. */
export function Attempts({ call }: CallProps) {
  const { step, lastError } = call;
  const retry = openRetryOf(call);
  return (
    <>
      {!step.hold && step.retryRejectedAt !== undefined && (
        <p>
          The retry failed on <Time at={step.retryRejectedAt} />.
        </p>
      )}
      {retry && (
        <p>
          A retry was requested on <Time at={retry.at} />. If it succeeds, this needs no operator.
        </p>
      )}
      {lastError !== undefined && <Folded>Last error: {lastError}</Folded>}
    </>
  );
}

interface ActionButtonsProps extends CallProps, ActionProps {
  readonly actions: readonly DebtAction[];
  readonly primary: DebtAction | undefined;
}

export function ActionButtons({ call, actions, primary, may, onAction }: ActionButtonsProps) {
  const allowed = actions.filter(may);
  const labels: Readonly<Record<DebtAction, string>> = {
    retry: call.step.hold ? 'Lift the hold and retry' : 'Retry',
    resolve: 'Resolve',
    'pay-outside': 'Pay outside',
    refund: call.debt?.state === 'failed' ? 'Replace' : 'Start a new refund',
    decide: 'Decide',
    withdraw: 'Withdraw',
  };
  return (
    <>
      {allowed.length > 0 && (
        <div class="buttons">
          {allowed.map((action) => (
            <button
              key={action}
              type="button"
              class={action === primary ? 'primary' : undefined}
              onClick={() => onAction(action, call)}
            >
              {labels[action]}
            </button>
          ))}
        </div>
      )}
      {allowed.length === 0 && actions.length > 0 && (
        <p>This token cannot act on it. Ask an operator who can make changes.</p>
      )}
    </>
  );
}

interface OverdueNoticeProps {
  readonly order: OrderDocument;
  readonly refunds: readonly RefundDocument[];
}

export function OverdueNotice({ order, refunds }: OverdueNoticeProps) {
  const subject = isFinal(order.status) ? 'refund' : 'order';
  const open =
    subject === 'order'
      ? [order]
      : refunds.filter(({ status, needsAttention }) => status === 'pending' && !needsAttention);
  return (
    <div class="card stuck">
      <h2>
        {subject === 'order' ? 'This order' : 'A refund'}{' '}
        {order.workflowError ? 'has stopped' : 'is overdue'}
      </h2>
      <p>{order.workflowError ? stoppedAdvice(order) : overdueAdvice(subject)}</p>
      {order.workflowError && (
        <p>
          Error:{' '}
          <code>
            <bdi>{order.workflowError}</bdi>
          </code>
        </p>
      )}
      {open.map(
        ({ temporalUi, amount, currency }) =>
          temporalUi !== null && (
            <p key={temporalUi}>
              <a href={temporalUi} target="_blank" rel="noreferrer">
                {subject === 'order'
                  ? 'Open its workflow'
                  : `Open the workflow of the refund of ${formatMoney(amount, currency)}`}
              </a>
            </p>
          ),
      )}
    </div>
  );
}
