export const HELP = `Usage: order-saga demo [--keep]

Starts a whole stack on free ports and a temporary folder. It shows what happens to orders that are repeated, rejected
and interrupted, with the ledgers as evidence, and stops the stack. It reads the same variables as "start".
It never charges through Stripe: with PAYMENT_PROVIDER=stripe or PAYMENT_URL, it ignores your servers and DATA_DIR.

  --keep   leaves the stack running until ctrl-c

Exit codes: 0 every count is right, 1 one is wrong or the stack did not start, 2 usage error, 130 ctrl-c.
`;
