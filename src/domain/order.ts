export interface OrderItem {
  readonly sku: string;
  readonly quantity: number;
}

/**
 * The workflow's input. It has no user, reference or metadata: a history is retained for a long time, shown
 * in the Web UI and not encrypted by default.
 */
export interface Order {
  /** `ORD-` and 32 hex digits of a UUIDv7. */
  readonly orderId: string;
  readonly tenant: string;
  /** Minor units: 1999 is 19.99 EUR, 1000 is 1000 JPY. */
  readonly amountMinor: number;
  /** ISO 4217. */
  readonly currency: string;
  readonly items: readonly OrderItem[];
  /** A token of the payment provider, never a card number. */
  readonly paymentMethod: string;
  /** The provider's id of the customer who owns a saved payment method. */
  readonly paymentCustomer?: string;
  /** Where the provider sends the customer after an approval. */
  readonly returnUrl?: string;
  /** The shop's text for the payment. */
  readonly description?: string;
  /** With `manual`, the payment is only authorized at first, and captured once the items are reserved. */
  readonly capture?: 'manual';
  /** The names in `ORDER_CHECKS` when the order was placed. Only the workers need the URLs. */
  readonly checks?: readonly string[];
  /** The same for `ORDER_STEPS`. */
  readonly customSteps?: readonly string[];
  /** Selects the texts and fields of the final response, so that every worker stores the same bytes. Some stored orders lack it. */
  readonly responseVersion?: 2;
}

/** Search attributes, both of type Keyword. */
export const ORDER_ID_ATTRIBUTE = 'OrderId';
export const ORDER_STATUS_ATTRIBUTE = 'OrderStatus';

/** "2 × BOOK and 3 more": short enough for an activity's summary. */
export function itemsInWords([first, ...rest]: readonly OrderItem[]): string {
  if (first === undefined) return 'nothing';
  return `${first.quantity} × ${first.sku}${rest.length > 0 ? ` and ${rest.length} more` : ''}`;
}
