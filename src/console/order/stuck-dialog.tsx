import { useState } from 'preact/hooks';
import { BEFORE_LIFT, BEFORE_RESOLVE, RETRY_PAYS_BOTH, stillStopped } from '../../client/advice.ts';
import { resolvesOf } from '../../client/instructions.ts';
import { actorOf } from '../../client/order.ts';
import { refundPath } from '../../client/paths.ts';
import { isAuthorization, moneyStatement } from '../../domain/account/index.ts';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import type { RefundDocument } from '../../orders/documents.ts';
import type { Intervention } from '../../saga/model/index.ts';
import { shopOf } from '../shop.ts';
import { ConfirmDialog, WhoField } from './confirm-dialog.tsx';
import type { DialogProps, Field, Result } from './confirm-dialog.tsx';
import { failedRefunds, keptMoney } from './money-notices.tsx';
import { stuckCompensations, stuckRefundSteps } from './stuck.tsx';
import type { Action, Stuck } from './stuck.tsx';
import type { OrderDetails } from './use-order.ts';

interface StuckDialogProps extends DialogProps {
  /** What was stuck when the dialog opened. */
  readonly opened: Stuck;
  readonly action: Action;
}

export function StuckDialog({ opened, action, ...props }: StuckDialogProps) {
  const { token, details } = props;
  const [knownResolve] = useState(lastResolveOf(opened, details));
  const stuck = currentOf(opened, details) ?? opened;
  const verb = action === 'retry' ? 'Retry' : 'Resolve';
  const { isHeld, hasFailed, stoppedBy } = stuck;
  const isRetry = action === 'retry';
  const tookNoMoney =
    !stuck.isKept &&
    isAuthorization(details.order.steps) &&
    details.order.amountCaptured === undefined;

  function factsOf(now: OrderDetails): unknown {
    const { name, warning, stoppedBy, isHeld } = currentOf(opened, now) ?? opened;
    return [name, warning, stoppedBy, isHeld, now.refunds.length];
  }

  function obstacleOf(now: OrderDetails): string | undefined {
    const resolve = lastResolveOf(opened, now);
    if (resolve !== undefined && resolve.at !== knownResolve?.at)
      return `${actorOf(resolve)} has already resolved this: “${resolve.why}”. Ask them before you pay or change anything.`;
    if (currentOf(opened, now) !== undefined) return undefined;
    return `This action no longer applies. The order now says: ${moneyStatement(now.order, now.refunds)}.`;
  }

  const send = async (field: Field): Promise<Result> => {
    const paidOutside = !isRetry && (hasFailed || isHeld || field('way') === 'outside');
    const inAdditionTo = isRetry ? stoppedBy : undefined;
    const body = {
      step: stuck.step,
      why: field('why'),
      who: field('who'),
      ...(paidOutside && { paidOutside }),
      ...(isHeld && { liftHold: true }),
      inAdditionTo,
    };
    const path = `${stuck.path}/${action}`;
    const accepted = await shopOf(token).request<Partial<RefundDocument>>(path, {
      method: 'POST',
      body,
    });
    // The API may know of a refund that this page did not show.
    const stopped = isRetry && stuck.isMoney && stillStopped(accepted, inAdditionTo);
    return () => stopped || `The ${action} was requested.`;
  };
  return (
    <ConfirmDialog
      {...props}
      title={`${verb}: ${stuck.name}`}
      confirm={verb}
      factsOf={factsOf}
      obstacleOf={obstacleOf}
      send={send}
    >
      <p>{consequenceOf(stuck, action)}</p>
      {stuck.warning !== undefined && (
        <p>
          <strong>{stuck.warning}</strong>
        </p>
      )}
      <label>
        Reason
        <input
          name="why"
          required
          pattern=".*\S.*"
          maxLength={ORDER_LIMITS.whyLength}
          autocomplete="off"
        />
      </label>
      {!isRetry && stuck.isMoney && !hasFailed && !isHeld && !tookNoMoney && <WayField />}
      {isRetry && stoppedBy && (
        <label key={stoppedBy.join()} class="choice">
          <input type="checkbox" required />
          The customer is owed this refund in addition to {stoppedBy.join(', ')}
        </label>
      )}
      <WhoField />
    </ConfirmDialog>
  );
}

/** @returns undefined if the order no longer has it. */
function currentOf(opened: Stuck, { order, refunds }: OrderDetails): Stuck | undefined {
  const all = opened.hasFailed
    ? failedRefunds({ order, refunds }).filter(({ isWhole }) => isWhole)
    : [
        ...stuckCompensations(order, refunds),
        ...refunds.flatMap((refund) => stuckRefundSteps(refund, order)),
        ...keptMoney(order),
      ];
  return all.find(({ path, step }) => path === opened.path && step === opened.step);
}

/** A resolve that holds the call counts too. */
function lastResolveOf(
  { path, step: name }: Stuck,
  { order, refunds }: OrderDetails,
): Pick<Intervention, 'who' | 'operator' | 'why' | 'at'> | undefined {
  const refund = refunds.find(({ refundId }) => refundPath(order.orderId, refundId) === path);
  const step = (refund ?? order).steps.find((one) => one.name === name);
  return step && (step.hold ?? resolvesOf(step).at(-1));
}

/** It has no default, because either way can be the wrong one. */
function WayField() {
  return (
    <fieldset>
      <legend>How does the customer get the money?</legend>
      <label class="choice">
        <input type="radio" name="way" value="provider" required />
        Through the provider: a refund there, or a dispute
      </label>
      <label class="choice">
        <input type="radio" name="way" value="outside" required />
        Outside the provider, such as by bank transfer
      </label>
    </fieldset>
  );
}

function consequenceOf({ isKept, hasFailed, isHeld, stoppedBy }: Stuck, action: Action): string {
  if (hasFailed)
    return 'This moves no money, and you cannot reverse it. The amount then counts as refunded, so return it outside the provider, unless someone already has.';
  if (isKept)
    return 'This moves no money, and you cannot reverse it. The amount can then no longer be refunded here, so return it by other means, unless someone already has.';
  if (action === 'retry') {
    if (isHeld) return stoppedBy ? `${BEFORE_LIFT} ${RETRY_PAYS_BOTH}` : BEFORE_LIFT;
    if (stoppedBy) return RETRY_PAYS_BOTH;
    return 'This repeats the call under the same idempotency key, so it cannot take effect twice. Fix the cause first.';
  }
  return isHeld
    ? 'This moves no money, and you cannot reverse it. What is still due then counts as returned, so pay it outside the provider. First make sure that the operator of the resolve is not refunding it.'
    : BEFORE_RESOLVE;
}
