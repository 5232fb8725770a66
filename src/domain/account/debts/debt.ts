/** What an order owes its customer, and what to do about it. Documents show these types as they are. */

export const DEBT_STATES = ['open', 'stuck', 'held', 'failed', 'kept', 'closed'] as const;

/** `refund` is a new refund, which names a failed one in `replaces`. `pay-outside` is a resolve with `paidOutside`. */
export const DEBT_ACTIONS = [
  'retry',
  'resolve',
  'pay-outside',
  'refund',
  'decide',
  'withdraw',
] as const;
export type DebtAction = (typeof DEBT_ACTIONS)[number];

export interface Debt {
  /** Absent for the payment of an order that is not confirmed. */
  readonly refundId?: string;
  readonly state: (typeof DEBT_STATES)[number];
  readonly amount: number;
  readonly paidBy: readonly DebtPayment[];
  /** What the customer is still owed. */
  readonly left: number;
  /** Of a failed refund: what has not reached the customer. If $30 of $45 fails and is repeated, only $15 is `left`. */
  readonly lacking?: number;
  readonly next: Next;
  readonly actions: readonly DebtAction[];
  /** What `pay-outside` pays. If $10 is stuck and the dashboard shows $7, it is $3. */
  readonly amountDue?: number;
  /** The dashboard refunds that keep its call from being sent. */
  readonly stop?: Stop;
  /** The refunds whose IDs are in `next` or `stop`, or in `paidBy` before it is closed. */
  readonly namedRefunds?: readonly NamedRefund[];
}

export interface NamedRefund {
  readonly id: string;
  /** All of it, also if resolves have taken parts. */
  readonly amount: number;
  readonly createdAt: string;
  /** What resolves and decisions have left of a provider's refund, if they have taken any. */
  readonly unused?: number;
}

export interface Stop {
  readonly refunds: readonly string[];
  /** All that the order has refunded or is refunding at the provider, and has paid outside. */
  readonly amountSoFar: number;
  /** The same after a retry in addition to them: $19, if they have paid $9 of $10. */
  readonly amountInAll: number;
  /** `amountDue`, if they are other money. */
  readonly amountDue: number;
}

export interface DebtPayment {
  /** `word` is a refund at the provider that an operator has promised, and that the order has not seen. */
  readonly kind: 'refund' | 'dispute' | 'outside' | 'word';
  readonly id?: string;
  readonly amount: number;
}

/**
 * Why the order may not know of money that has gone back: a call got no response, a read failed, no charge is known, or
 * staff have captured a part at the provider.
 */
export const DOUBTS = ['call', 'read', 'charge', 'capture'] as const;
export type Doubt = (typeof DOUBTS)[number];

/** The later refunds that name no debt. One of them may be meant as this money. */
interface Checked {
  readonly checkFirst: readonly string[];
}

interface Payable extends Checked {
  readonly amount: number;
  readonly way: 'dashboard' | 'refund' | 'outside';
  readonly doubt?: Doubt;
}

export type Next =
  | {
      readonly do: 'nothing';
      readonly because: 'paid' | 'disputed' | 'replaced' | 'withdrawn';
      readonly doubt?: Doubt;
    }
  | { readonly do: 'wait'; readonly because: 'call' | 'read' | 'pending' }
  | { readonly do: 'wait'; readonly because: 'hold'; readonly who: string }
  | ({ readonly do: 'retry' } & Checked)
  | ({ readonly do: 'decide'; readonly about: readonly string[] } & Checked)
  | ({ readonly do: 'pay' } & Payable)
  | ({ readonly do: 'taken-on' } & Taker & Payable);

interface Taker {
  readonly who: string;
  /** The name of their token. */
  readonly operator?: string;
  readonly at: string;
}

export const takerOf = ({ who, operator, at }: Taker): Taker => ({
  who,
  ...(operator !== undefined && { operator }),
  at,
});

/** Leaves out the payments of nothing. */
export const paymentsOf = (...payments: readonly DebtPayment[]): DebtPayment[] =>
  payments.filter(({ amount }) => amount > 0);

/** Lists the actions whose condition holds, in their usual order. */
export const actionsOf = (allowed: Partial<Record<DebtAction, boolean>>): DebtAction[] =>
  DEBT_ACTIONS.filter((action) => allowed[action]);

export const doubtField = (doubt: Doubt | undefined): { readonly doubt?: Doubt } =>
  doubt ? { doubt } : {};
