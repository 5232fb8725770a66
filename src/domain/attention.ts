/** Why an order needs an operator. `src/orders/store/attention.ts` defines when each value applies. */
export const ATTENTION_VALUES = [
  'compensation-stuck',
  'refund-stuck',
  'overdue',
  'money-kept',
  'refund-returned',
  'overpaid',
  'refund-owed',
  'restock-due',
] as const;
export type Attention = (typeof ATTENTION_VALUES)[number];
