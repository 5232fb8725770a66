/** The fake account's disputes. */
import type { Subject } from './events.ts';

export type DisputeStatus =
  | 'warning_needs_response'
  | 'warning_under_review'
  | 'warning_closed'
  | 'needs_response'
  | 'under_review'
  | 'won'
  | 'lost'
  | 'prevented';

interface BalanceTransaction {
  readonly amount: number;
  readonly created: number;
  readonly exchange_rate?: number;
}

export interface Dispute {
  readonly id: string;
  readonly object: 'dispute';
  readonly amount: number;
  readonly currency: string;
  readonly charge: string;
  readonly payment_intent: string;
  readonly created: number;
  readonly reason: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly payment_method_details: { readonly card: { readonly case_type: string } };
  readonly balance_transactions: BalanceTransaction[];
  status: DisputeStatus;
  is_charge_refundable: boolean;
}

const CLOSED: readonly DisputeStatus[] = ['won', 'lost', 'warning_closed', 'prevented'];

export function createDisputes(emit: (type: string, subject: Subject) => void) {
  const all: Dispute[] = [];
  /** Each payment's newest. */
  const byIntent = new Map<string, Dispute>();
  return {
    all: (): Dispute[] => [...all],
    of: (intentId: string): Dispute | undefined => byIntent.get(intentId),
    /** Debits the shop with the disputed amount. @param created in seconds. */
    withdraw(dispute: Dispute, created = dispute.created): void {
      dispute.balance_transactions.push({ amount: -dispute.amount, created });
      emit('charge.dispute.funds_withdrawn', dispute);
    },
    /** Credits the shop, in the currency of its balance. */
    reinstate(dispute: Dispute, amount: number, rate?: number): void {
      const { created } = dispute;
      dispute.balance_transactions.push({ amount, created, ...(rate && { exchange_rate: rate }) });
      emit('charge.dispute.funds_reinstated', dispute);
    },
    /** Opens the dispute, or moves the payment's newest one to the status. */
    put(
      fields: Omit<Dispute, 'status' | 'is_charge_refundable'>,
      status: DisputeStatus,
      isAnother: boolean,
    ): Dispute {
      const known = isAnother ? undefined : byIntent.get(fields.payment_intent);
      // An inquiry, whose statuses begin with "warning", has withdrawn no money.
      const state = {
        status,
        is_charge_refundable:
          status === 'won' || status === 'prevented' || status.startsWith('warning'),
      };
      const dispute = Object.assign(known ?? fields, state);
      if (known === undefined) all.push(dispute);
      byIntent.set(fields.payment_intent, dispute);
      const change = CLOSED.includes(status) ? 'closed' : 'updated';
      emit(`charge.dispute.${known === undefined ? 'created' : change}`, dispute);
      return dispute;
    },
  };
}
