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
  const labels: Readonly<Record<DebtAction, string>> = {
    retry: call.step.hold ? 'Lift the hold and retry' : 'Retry',
    resolve: 'Resolve',
    'pay-outside': 'Pay outside',
    refund: call.debt?.state === 'failed' ? 'Replace' : 'Start a new refund',
    decide: 'Decide',
    withdraw: 'Withdraw',
  };
  const buttons = actions.map((action) => ({
    label: labels[action],
    isMain: action === primary,
    isAllowed: may(action),
    press: () => onAction(action, call),
  }));
  return <Buttons buttons={buttons} />;
}

interface Button {
  readonly label: string;
  readonly isMain?: boolean;
  readonly isAllowed: boolean;
  readonly press: () => void;
}

/** The buttons that the token may press. If it cannot do what the card asks for, this says who can. */
export function Buttons({ buttons }: { readonly buttons: readonly Button[] }) {
  const allowed = buttons.filter(({ isAllowed }) => isAllowed);
  const main = buttons.find(({ isMain }) => isMain);
  const isBarred = main ? !main.isAllowed : allowed.length < buttons.length;
  return (
    <>
      {isBarred && (
        <p>
          This token cannot {main ? `press ${main.label}` : 'take every action on it'}. Ask an
          operator who can make changes.
        </p>
      )}
      {allowed.length > 0 && (
        <div class="buttons">
          {allowed.map(({ label, isMain, press }) => (
            <button
              key={label}
              type="button"
              class={isMain ? 'primary' : undefined}
              onClick={press}
            >
              {label}
            </button>
          ))}
        </div>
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
