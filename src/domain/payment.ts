/** What the customer must do for a pending payment. It is read on demand, and never stored or logged. */
export type NextAction =
  | { readonly type: 'redirect'; readonly url: string }
  | { readonly type: 'client_secret'; readonly clientSecret: string };
