/** What the customer must do for a pending payment. It is read on demand, and never stored or logged. */
export type NextAction =
  | { readonly type: 'redirect'; readonly url: string }
  // A wallet's has both. An optional field would break callers that narrow with `'clientSecret' in action`.
  | { readonly type: 'redirect'; readonly url: string; readonly clientSecret: string }
  | { readonly type: 'client_secret'; readonly clientSecret: string };
