/** The demo's payment methods. It declines every other one. */
export const METHODS = {
  good: 'pm_ok',
  /** Waits for the customer on the approval page. */
  approval: 'pm_requires_action',
  /** Waits for the bank, and cannot be cancelled meanwhile. */
  bankDebit: 'pm_bank_debit',
  /** Pays at once, and its refunds stay pending. */
  slowRefunds: 'pm_refund_pending',
} as const;

export function declineCodeOf(paymentMethod: string | null): string {
  if (paymentMethod === METHODS.approval) return 'authentication_failed';
  if (paymentMethod === METHODS.bankDebit) return 'insufficient_funds';
  return paymentMethod === 'pm_declined' ? 'generic_decline' : 'unknown_payment_method';
}
