/** The variables that each command checks. A wrong value of any other does not stop it. */

/** Each part is a regular expression for whole names. */
const names = (...parts: readonly string[]): RegExp => new RegExp(`^(?:${parts.join('|')})$`, 'i');

const PROXY = '(?:OUTBOUND|HTTPS?)_PROXY';
const PAYMENT = 'PAYMENT_(?:URL|PORT|TOKEN|PROVIDER|(?:EXTRA_)?CAPABILITIES)';
const INVENTORY = 'INVENTORY_(?:URL|PORT|TOKEN|CAPABILITIES)';
const TEMPORAL = 'TEMPORAL_(?:TLS.*|API_KEY)';
const DEADLINES = 'STEP_.*_MS|ATTENTION_AFTER_SECONDS|PAYMENT_ACTION_TIMEOUT_SECONDS';
const RECORDS = ['DATABASE_URL', PAYMENT, INVENTORY, PROXY, DEADLINES];

export const USES = {
  /** Finding the stack or the API. Tokens and DATA_DIR can be any text. */
  address: names('ORDER_SAGA_URL'),
  localApi: names('PORT'),
  database: names('DATABASE_URL'),
  migrate: names('(?:PAYMENT_|INVENTORY_)?DATABASE_URL', TEMPORAL),
  stock: names('INVENTORY_(?:URL|TOKEN)', PROXY),
  stripe: names('STRIPE_(?:SECRET_KEY|API_URL)', PROXY),
  audit: names(...RECORDS),
  explain: names(...RECORDS, TEMPORAL),
  doctor: names(
    ...RECORDS,
    TEMPORAL,
    'ORDER_(?:CHECKS|STEPS)',
    'ORDER_SAGA_URL|PORT|.*_KEYS|(?:PAYMENT|INVENTORY|STRIPE)_.*|.*_SECONDS',
  ),
  conformance: {
    payment: names(PAYMENT, PROXY),
    inventory: names(INVENTORY, PROXY),
    step: names(PROXY),
  },
} as const;
