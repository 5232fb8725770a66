/** Stripe's statuses of a dispute. Those that begin with `warning_` belong to an inquiry, which moves no money. */
export const DISPUTE_STATUSES = [
  'warning_needs_response',
  'warning_under_review',
  'warning_closed',
  'needs_response',
  'under_review',
  'appeal_needs_response',
  'appeal_under_review',
  'won',
  'lost',
  'prevented',
] as const;

/** Whether the cardholder's bank has taken the disputed money back, for now or permanently. A refund would pay twice. */
export const rulesOutRefunds = (dispute: { readonly status: string } | null | undefined): boolean =>
  !!dispute && !/^(?:won|prevented|warning_.*)$/.test(dispute.status);

/** What an open or lost dispute has taken back. */
export const amountDisputed = (
  dispute: { readonly status: string; readonly amount: number } | null | undefined,
): number => (dispute && rulesOutRefunds(dispute) ? dispute.amount : 0);
