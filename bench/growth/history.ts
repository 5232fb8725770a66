/** A shop's past, written with SQL: finished orders, their refunds, disputes and stored payments, and both ledgers. */
import type pg from 'pg';
import { refundKeyOf } from '../../src/orders/store/refund-rows.ts';
import type { DatabaseName } from '../../src/platform/postgres/migrate.ts';

export type Databases = Readonly<Record<DatabaseName, pg.Client>>;

/** This is 960 orders a day, so that a million span almost three years. */
export const SECONDS_PER_ORDER = 90;

export interface History {
  /** The `n`th order has the key `<batch>-<n>`, and was placed `n` intervals before `end`. */
  readonly batch: string;
  readonly first: number;
  readonly last: number;
  readonly end: Date;
}

/**
 * The even orders belong to the tenant that places orders, and the others to ten more tenants. A tenth is cancelled. A tenth
 * is refunded in part after three days, and one in a hundred of those refunds fails a day later. One order in 200 is
 * disputed after ten days, and one in 1,000 has a resolve.
 */
const PAST = `
  with numbered as (
    select n, $1 || '-' || n as key, $4::timestamptz - n * interval '${SECONDS_PER_ORDER} seconds' as placed_at
    from generate_series($3::int, $2::int, -1) n
  ), past as (
    select *, 'ORD-' || md5(key) as id, case when n % 2 = 0 then 'demo' else 'shop-' || n % 20 end as tenant,
      n % 10 = 2 as is_cancelled, n % 1000 = 12 as is_resolved,
      'REF-' || md5(key) as refund_id, format('${refundKeyOf('%s')}', 'REF-' || md5(key)) as refund_key,
      case when n % 10 = 6 and placed_at + '3 days' < $4 then placed_at + '3 days' end as refunded_at,
      case when n % 1000 = 16 and placed_at + '4 days' < $4 then placed_at + '4 days' end as failed_at,
      case when n % 200 = 8 and placed_at + '10 days' < $4 then placed_at + '10 days' end as disputed_at
    from numbered
  )`;

const ITEMS = `'[{"sku": "BOOK-1", "quantity": 1}]'`;
const FAILURE_CODE = `case when failed_at is not null then 'expired_or_canceled_card' end`;

const iso = (time: string): string =>
  `to_char(${time} at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`;

const ORDERS = `
  insert into orders (order_id, tenant, workflow_id, user_id, reference, amount_minor, currency, items,
    payment_method, metadata, steps, status, decision, reason, created_at, updated_at)
  select id, tenant,
    'order-' || left(encode(sha256(
      (length(tenant) || ':' || tenant || '12:POST:/orders' || length(key) || ':' || key)::bytea), 'hex'), 32),
    case when n % 10 = 0 then 'regular' else 'U' || n / 10 || '@example.com' end, 'ref-' || key, 1000, 'JPY',
    ${ITEMS}, 'pm_ok', '{"channel": "web"}',
    jsonb_build_array(
      jsonb_build_object('name', 'payment', 'key', id || ':pay', 'compensationKey', id || ':comp:pay', 'state', 'done',
        'compensationState', case when is_cancelled then 'done' else 'none' end,
        'details', jsonb_build_object('paymentId', 'pi_' || md5(n::text))),
      jsonb_build_object('name', 'inventory', 'key', id || ':inv', 'compensationKey', id || ':comp:inv',
        'state', case when is_cancelled then 'refused' else 'done' end, 'compensationState', 'none')),
    case when is_cancelled then 'cancelled' else 'confirmed' end,
    case when is_cancelled then 'undo' else 'keep' end,
    case when is_cancelled then 'out-of-stock' end, placed_at, placed_at
  from past`;

const REFUNDS = `
  insert into order_refunds (refund_id, order_id, amount_minor, currency, restock, tenant, workflow_id, plan, status,
    decision, steps, failed_later_at, failed_later_code, created_at, updated_at)
  select refund_id, id, 300, 'JPY', false, tenant, refund_id, '{refund}', 'confirmed', 'keep',
    jsonb_build_array(jsonb_build_object('name', 'refund', 'key', refund_key, 'state', 'done', 'compensationState', 'none')),
    failed_at, ${FAILURE_CODE}, refunded_at, refunded_at
  from past where refunded_at is not null`;

/** The views are those that the demo service returns for the ledger below. */
const STORED_PAYMENTS = `
  insert into order_payments (order_id, view, seen_at, follows_compensation, settlements, owed_minor, announced,
    dispute_changed_at, dispute_changes)
  select id,
    jsonb_build_object('version', 1, 'state', case when is_cancelled then 'refunded' else 'charged' end,
      'amountCharged', 1000, 'dispute', null,
      'providerRefunds', case when made_at is null then '[]' else jsonb_build_array(jsonb_build_object(
        'id', provider_id, 'refundKey', case when not is_cancelled then refund_key end, 'origin', 'api',
        'isCompensation', is_cancelled, 'amount', case when is_cancelled then 1000 else 300 end, 'status', status,
        'pendingReason', null, 'failureCode', ${FAILURE_CODE}, 'createdAt', ${iso('made_at')})) end)
    || case when disputed_at is null then '{}' else jsonb_build_object('dispute', jsonb_build_object(
      'id', 'du_' || left(md5(id || ':pay'), 24), 'status', 'lost', 'amount', 1000, 'reason', 'fraudulent')) end,
    jsonb_strip_nulls(jsonb_build_object('charge', ${iso('placed_at')}, provider_id, ${iso('made_at')},
      provider_id || ':' || status, ${iso('coalesce(failed_at, made_at)')})),
    is_cancelled, '[]', 0, '{}', case when disputed_at is not null then array[disputed_at] end,
    case when disputed_at is null then '[]' else jsonb_build_array(jsonb_build_object(
      'at', disputed_at, 'id', 'du_' || left(md5(id || ':pay'), 24), 'status', 'lost', 'amount', 1000)) end
  from past, lateral (
    select case when is_cancelled then placed_at else refunded_at end as made_at,
      're_' || left(md5(case when is_cancelled then id || ':comp:pay' else refund_key end), 24) as provider_id,
      case when failed_at is null then 'succeeded' else 'failed' end as status) refund
  where made_at is not null or disputed_at is not null`;

const RESOLVES = `
  insert into operator_actions (saga, tenant, saga_id, step, action, who, why, at, is_signalled)
  select 'placeOrder', tenant, id, 'payment', 'resolve', 'ada', 'by hand', placed_at, true from past where is_resolved`;

const PAYMENT_LEDGER = [
  `insert into charges (charge_key, kind, order_id, amount_minor, currency, created_at)
   select id || ':pay', 'charge', id, 1000, 'JPY', placed_at from past`,
  `insert into refunds (charge_key, refund_key, order_id, amount_minor, currency, created_at)
   select id || ':pay', id || ':comp:pay', id, 1000, 'JPY', placed_at from past where is_cancelled`,
  `insert into partial_refunds (refund_key, charge_key, order_id, amount_minor, failure_code, failed_at, created_at)
   select refund_key, id || ':pay', id, 300, ${FAILURE_CODE}, failed_at, refunded_at from past where refunded_at is not null`,
  `insert into disputes (charge_key, status, amount_minor, reason)
   select id || ':pay', 'lost', 1000, 'fraudulent' from past where disputed_at is not null`,
];

const RESERVATIONS = `
  insert into reservations (reservation_key, kind, order_id, items, created_at)
  select id || ':inv', 'reservation', id, ${ITEMS}, placed_at from past where not is_cancelled`;

/** These triggers would date each dispute today, and make the workers read every payment again. */
const SILENCED = {
  orders: [['order_payments', 'note_dispute_change']],
  payment: ['refunds', 'partial_refunds', 'disputes'].map((table) => [table, 'user']),
  inventory: [],
};

export async function addHistory(
  databases: Databases,
  { batch, first, last, end }: History,
): Promise<void> {
  const write = async (name: DatabaseName, statements: readonly string[]): Promise<void> => {
    const database = databases[name];
    const turn = async (verb: 'disable' | 'enable'): Promise<void> => {
      for (const [table, trigger] of SILENCED[name])
        await database.query(`alter table ${table} ${verb} trigger ${trigger}`);
    };
    await turn('disable');
    for (const sql of statements) await database.query(PAST + sql, [batch, first, last, end]);
    await turn('enable');
    await database.query('vacuum analyze');
  };
  await Promise.all([
    write('orders', [ORDERS, REFUNDS, STORED_PAYMENTS, RESOLVES]),
    write('payment', PAYMENT_LEDGER),
    write('inventory', [RESERVATIONS]),
  ]);
}

/** Gives each order of a batch an idempotency record. @param ttl an interval of Postgres. */
export async function addRecords({ orders }: Databases, batch: string, ttl: string): Promise<void> {
  await orders.query(
    `insert into claims (tenant, scope, key_digest, idempotency_key, request_hash, resource_id, workflow_id, status,
       answer_status, answer_headers, answer_body, completed_at, expires_at)
     select tenant, 'POST:/orders', repeat(md5(order_id), 2), order_id, repeat(md5(workflow_id), 2), order_id,
       workflow_id, 'completed', 201, '{}', '{}', now(), now() + $2::interval
     from orders where starts_with(reference, 'ref-' || $1 || '-')`,
    [batch, ttl],
  );
  await orders.query('analyze claims');
}
