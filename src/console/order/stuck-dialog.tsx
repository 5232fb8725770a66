import { BEFORE_RESOLVE, mayBeDuplicate, RETRY_PAYS_BOTH } from '../../client/advice.js';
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
  const send = async (field: Field): Promise<string> => {
    const paidOutside = stuck.hasFailed ?? field('way') === 'outside';
    const body = {
      step: stuck.step,
      why: field('why'),
      who: field('who'),
      ...(paidOutside && { paidOutside }),
    };
    const path = `${stuck.path}/${action}`;
    const accepted = await shopOf(token).request<Partial<RefundDocument>>(path, {
      method: 'POST',
      body,
    });
    // The API has read the payment again, so it may know more than this page did.
    const paysBoth = action === 'retry' && mayBeDuplicate(accepted);
    return `The ${action} was requested.${paysBoth ? ` ${RETRY_PAYS_BOTH}` : ''}`;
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
      {action === 'resolve' && stuck.isMoney && !stuck.hasFailed && <WayField />}
      <WhoField />
    </ConfirmDialog>
  );
}

/** It has no default, because a resolve cannot be reversed, and either way can be the wrong one. */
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

function consequenceOf({ isKept, hasFailed, paysBoth }: Stuck, action: Action): string {
  if (hasFailed)
    return 'This moves no money, and you cannot reverse it. The amount then counts as refunded, so return it outside the provider, unless someone already has.';
  if (isKept)
    return 'This moves no money, and you cannot reverse it. The amount can then no longer be refunded here, so return it by other means, unless someone already has.';
  if (action === 'retry') {
    if (paysBoth) return RETRY_PAYS_BOTH;
    return 'This repeats the call under the same idempotency key, so it cannot take effect twice. Fix the cause first.';
  }
  return BEFORE_RESOLVE;
}
