/** The limits of an order. The API, the bundled services and the tools all take them from here. */

/** The default of `MAX_AMOUNT`, in minor units. */
export const DEFAULT_MAX_AMOUNT = 999_999_999_999;

/** The most that `MAX_AMOUNT` may be. Above it, JSON numbers are not exact in JavaScript. */
export const LARGEST_AMOUNT = Number.MAX_SAFE_INTEGER;

/** The largest request body that the API reads. An order of this size fits a Temporal payload with room to spare. */
export const MAX_BODY_BYTES = 512 * 1_024;

/** Lengths are in Unicode code points. */
export const ORDER_LIMITS = {
  /** An email address has up to 254 characters, and an OpenID Connect subject 255. */
  userIdLength: 255,
  paymentMethodLength: 2_048,
  paymentCustomerLength: 255,
  returnUrlLength: 2_048,
  referenceLength: 255,
  descriptionLength: 1_000,
  /** The same limits as Stripe's. */
  metadataKeys: 50,
  metadataKeyLength: 40,
  metadataValueLength: 500,
  skuLength: 255,
  items: 1_000,
  quantity: 1_000_000,
  /** `who` and `why` of an operator action. A refund's `reason` is as long as `why`. */
  whoLength: 255,
  whyLength: 1_000,
} as const;

/** The bundled inventory service's. `units` fits a Postgres integer. */
export const STOCK_LIMITS = {
  units: 1_000_000_000,
  /** The largest `integer` of Postgres. */
  reserved: 2 ** 31 - 1,
  fileBytes: 120_000_000,
  importRows: 250_000,
  importBytes: 64 * 1_024 * 1_024,
} as const;
