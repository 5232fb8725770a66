import { BEFORE_LIFT, BEFORE_RESOLVE, RETRY_PAYS_BOTH, stillStopped } from '../../client/advice.js';
import { ORDER_LIMITS } from '../../domain/limits.js';
import type { RefundDocument } from '../../orders/documents.js';
import { shopOf } from '../shop.js';
import { ConfirmDialog, WhoField } from './confirm-dialog.js';
import type { DialogProps, Field } from './confirm-dialog.js';
import type { Action, Stuck } from './stuck.js';

interface StuckDialogProps extends DialogProps {
  readonly stuck: Stuck;
  readonly action: Action;
}

export function StuckDialog({ stuck, action, token, onClose }: StuckDialogProps) {
  const verb = action === 'retry' ? 'Retry' : 'Resolve';
  const { isHeld, hasFailed, stoppedBy } = stuck;
  const isRetry = action === 'retry';
  const send = async (field: Field): Promise<string> => {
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
    return stopped || `The ${action} was requested.`;
  };
  return (
    <ConfirmDialog title={`${verb}: ${stuck.name}`} confirm={verb} send={send} onClose={onClose}>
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
      {!isRetry && stuck.isMoney && !hasFailed && !isHeld && <WayField />}
      {isRetry && stoppedBy && (
        <label class="choice">
          <input type="checkbox" required />
          The customer is owed this refund in addition to {stoppedBy.join(', ')}
        </label>
      )}
      <WhoField />
    </ConfirmDialog>
  );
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
