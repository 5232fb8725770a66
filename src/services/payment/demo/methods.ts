/** The demo's payment methods. It declines every method but these two. */
export const GOOD_METHOD = 'pm_ok';
export const PENDING_METHOD = 'pm_requires_action';

export function declineCodeOf(paymentMethod: string | null): string {
  if (paymentMethod === PENDING_METHOD) return 'authentication_failed';
  return paymentMethod === 'pm_declined' ? 'generic_decline' : 'unknown_payment_method';
}
