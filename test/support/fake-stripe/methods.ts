import { newId } from './ids.ts';

/** What confirming with a payment method leads to. A decline is named by its decline code. */
export const METHODS: Readonly<Record<string, string>> = {
  pm_card_visa: 'pays',
  pm_card_mastercard: 'pays',
  pm_card_refundFail: 'pays',
  pm_card_pendingRefund: 'pays',
  pm_card_createDispute: 'pays',
  pm_card_createDisputeInquiry: 'pays',
  pm_card_authenticationRequired: 'requires_action',
  pm_card_threeDSecure2Required: 'requires_action',
  pm_card_chargeDeclined: 'generic_decline',
  pm_card_chargeCustomerFail: 'generic_decline',
  pm_card_visa_chargeDeclined: 'generic_decline',
  pm_card_visa_chargeDeclinedInsufficientFunds: 'insufficient_funds',
  pm_usBankAccount_success: 'processing',
  // Stripe has none of these.
  pm_processing: 'processing',
  pm_slow_capture: 'pays',
  pm_alipay: 'requires_action',
  pm_ok: 'pays',
  pm_declined: 'generic_decline',
  pm_requires_action: 'requires_action',
};

export function createMethods() {
  const singleUse = new Map<string, { readonly like: string; isUsed: boolean }>();
  return {
    /** What Stripe.js makes of a card that is not saved. @param like one of `METHODS`. @returns its ID. */
    create: (like = 'pm_card_visa'): string => {
      const id = newId('pm');
      singleUse.set(id, { like, isUsed: false });
      return id;
    },
    resultOf: (id: string): string | undefined => METHODS[singleUse.get(id)?.like ?? id],
    /** @returns false if it cannot be used again. */
    use(id: string): boolean {
      const method = singleUse.get(id);
      if (method?.isUsed) return false;
      if (method) method.isUsed = true;
      return true;
    },
  };
}
