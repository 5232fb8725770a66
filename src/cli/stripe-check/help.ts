export const HELP = `Usage: order-saga stripe-check [--browser] [--patience <seconds>] [--json]

Checks that your Stripe sandbox behaves as the payment service assumes. It reads STRIPE_SECRET_KEY, which must be a test
key, and needs no database. It makes about 30 test payments for orders named CHECK-…, and cancels or refunds them.

  --browser    Also cancel a payment while you have its 3-D Secure page open.
  --patience   How many seconds to wait for a list to catch up or a refund to fail. Default: 60.
  --json       Print the results as JSON.

A line marked "look" asks you to compare an amount with Stripe's Dashboard.

Exit codes: 0 no check failed, 1 a check failed, 2 a usage error, a live key, or a failed first call to Stripe.
`;
