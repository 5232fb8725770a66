/** The fake account's disputes. A payment has at most one. */
import type { Subject } from './events.js';

export type DisputeStatus =
  | 'warning_needs_response'
  | 'warning_under_review'
  | 'warning_closed'
  | 'needs_response'
  | 'under_review'
  | 'won'
  | 'lost';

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
  status: DisputeStatus;
  is_charge_refundable: boolean;
}

const CLOSED: readonly DisputeStatus[] = ['won', 'lost', 'warning_closed'];

export function createDisputes(emit: (type: string, subject: Subject) => void) {
  const byIntent = new Map<string, Dispute>();
  return {
    all: (): Dispute[] => [...byIntent.values()],
    of: (intentId: string): Dispute | undefined => byIntent.get(intentId),
    /** Opens the dispute, or moves the payment's existing one to the status. */
    put(fields: Omit<Dispute, 'status' | 'is_charge_refundable'>, status: DisputeStatus): Dispute {
      const known = byIntent.get(fields.payment_intent);
      // An inquiry, whose statuses begin with "warning", has withdrawn no money.
      const state = {
        status,
        is_charge_refundable: status === 'won' || status.startsWith('warning'),
      };
      const dispute = Object.assign(known ?? fields, state);
      byIntent.set(fields.payment_intent, dispute);
      const change = CLOSED.includes(status) ? 'closed' : 'updated';
      emit(`charge.dispute.${known === undefined ? 'created' : change}`, dispute);
      return dispute;
    },
  };
}
