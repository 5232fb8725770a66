import type pg from 'pg';

const REFUND_ID = /^ref-([0-9a-f]{32})$/i;

/**
 * @param tenant undefined for all.
 * @returns the ID of the order whose refund has this ID: our own in any case, or the provider's. Most texts have none.
 */
export async function ordersOfRefund(
  pool: pg.Pool,
  text: string,
  tenant: unknown,
): Promise<readonly string[]> {
  const digits = REFUND_ID.exec(text)?.[1]?.toLowerCase();
  const { rows } = await (digits === undefined
    ? pool.query<Found>(ORDER_OF_PROVIDERS_ID, [text, tenant])
    : pool.query<Found>(ORDER_OF_REFUND, [digits]));
  return rows.map((row) => row.order_id);
}

interface Found {
  readonly order_id: string;
}

/** The expression is that of the index `order_payments_refund_ids`. */
const ORDER_OF_PROVIDERS_ID = `
  select order_id from order_payments join orders o using (order_id)
  where jsonb_path_query_array(view, '$.providerRefunds[*].id') ? $1 and ($2::text is null or o.tenant = $2)`;

/**
 * A refund that was made at the provider has no row, and `refundIdOf` derives its ID. The limit skips the scan
 * for those if the first branch has a match. The scan is short, because an ordinary order has no row in `order_payments`.
 */
const ORDER_OF_REFUND = `
  select order_id from order_refunds where refund_id = 'REF-' || $1
  union all
  select order_id from order_payments, jsonb_array_elements(view -> 'providerRefunds') refund
  where starts_with(encode(sha256(convert_to(order_id || ':' || (refund ->> 'id'), 'UTF8')), 'hex'), $1)
  limit 1`;
