import type pg from 'pg';
import { parseIdempotencyKey } from '../../saga/model/index.ts';
import type { Limits, SagaStatus } from '../../saga/model/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import { orderWorkflowId } from '../workflow-id.ts';
import { attentionCases } from './attention.ts';
import { orderColumns, toOrderRow } from './order-rows.ts';
import type { OrderRow } from './order-rows.ts';
import { createOrderSearch, spellingsOf } from './order-search.ts';
import type { ListSql } from './order-search.ts';

/** A cursor between two orders of a list. New orders do not move it. */
export interface ListPosition {
  /** Microseconds since 1970, as Postgres has them: a `Date` would round, and orders would be missed. */
  readonly createdAtUs: bigint;
  readonly orderId: string;
}

/** An order must meet every condition that is given. */
export interface ListFilter {
  /** The tenant, or undefined for the orders of all tenants. */
  readonly tenant: string | undefined;
  readonly status?: SagaStatus | undefined;
  /** Whether the order's `attention` has a value. */
  readonly attention?: boolean | undefined;
  readonly userId?: string | undefined;
  readonly reference?: string | undefined;
  readonly createdFrom?: Date;
  readonly createdBefore?: Date;
  /** The order was placed or has changed at this time or later. Its refunds and its dispute count too. */
  readonly changedFrom?: Date;
  /** Exactly an order id, a reference, a user id or an idempotency key. */
  readonly q?: string | undefined;
  /** What a person has typed. */
  readonly search?: string | undefined;
}

export interface OrderPage {
  readonly orders: readonly OrderRow[];
  /** Where the next page begins; undefined on the last one. */
  readonly next: ListPosition | undefined;
}

/** Reads lists of orders, newest first. */
export function createOrderLists(pool: pg.Pool, limits: Limits) {
  const sql = statementsFor(limits);
  const findIds = createOrderSearch(pool, sql.list);

  /** A key is found through its workflow ID, which the order keeps after the idempotency record is purged. */
  async function workflowIds(
    texts: readonly string[],
    tenant: string | undefined,
  ): Promise<string[]> {
    const keys = [...new Set(texts)].flatMap((text) => parseIdempotencyKey(text) ?? []);
    if (keys.length === 0) return [];
    const tenants =
      tenant === undefined ? (await pool.query<{ tenant: string }>(TENANTS)).rows : [{ tenant }];
    return tenants.flatMap((row) => keys.map((key) => orderWorkflowId(row.tenant, key)));
  }

  async function rowsOf(fields: ListFilter, values: readonly unknown[], isOfChanges: boolean) {
    const { q, search, tenant, userId, reference, attention } = fields;
    if (q === undefined && search === undefined) {
      // These filters leave few orders, which Postgres finds faster than it walks through the changes.
      const isNarrow = userId !== undefined || reference !== undefined || attention === true;
      return pool.query<ListRow>(isOfChanges && !isNarrow ? sql.changed : sql.page, [...values]);
    }
    // An order's id may come in any case, as it may in a URL.
    const orderId = q?.toLowerCase().replace(/^ord-/, 'ORD-');
    const withQ = [...values, q, orderId, await workflowIds(q === undefined ? [] : [q], tenant)];
    if (search === undefined) return pool.query<ListRow>(sql.exact, withQ);
    const keys = [search.trim(), ...spellingsOf(search).flatMap((one) => [one, one.toLowerCase()])];
    const found = [await findIds(search, withQ), await workflowIds(keys, tenant)];
    return pool.query<ListRow>(sql.found, [...withQ, ...found]);
  }

  /** @param changedFrom keeps only the orders that were placed before this time, and have changed since. */
  async function read(
    fields: ListFilter,
    after: ListPosition | undefined,
    count: number,
    changedFrom?: Date,
  ): Promise<readonly ListRow[]> {
    const { tenant, status, userId, reference, createdFrom, createdBefore, attention } = fields;
    const filter = [tenant, status, userId, reference, createdFrom, createdBefore];
    const values = [...filter, after?.createdAtUs, after?.orderId, count, attention, changedFrom];
    return (await rowsOf(fields, values, changedFrom !== undefined)).rows;
  }

  /**
   * The orders that were placed since `changedFrom` come first, and then the older ones that have changed. One condition
   * for both would make the last page read the whole table.
   */
  async function readFiltered(
    fields: ListFilter,
    after: ListPosition | undefined,
    count: number,
  ): Promise<readonly ListRow[]> {
    const { changedFrom, createdFrom } = fields;
    if (changedFrom === undefined || (createdFrom !== undefined && createdFrom >= changedFrom))
      return read(fields, after, count);
    const placed = await read({ ...fields, createdFrom: changedFrom }, after, count);
    if (placed.length === count) return placed;
    return [...placed, ...(await read(fields, after, count - placed.length, changedFrom))];
  }

  return {
    /** @param after the end of the previous page, or undefined for the first page. */
    async page(
      fields: ListFilter,
      after: ListPosition | undefined,
      limit: number,
    ): Promise<OrderPage> {
      // The extra row shows whether there is a next page.
      const rows = await readFiltered(fields, after, limit + 1);
      const shown = rows.slice(0, limit);
      const last = rows.length > limit ? shown.at(-1) : undefined;
      return {
        orders: shown.map(toOrderRow),
        next: last && { createdAtUs: BigInt(last.created_at_us), orderId: last.order_id },
      };
    },
  };
}

interface ListRow extends Columns {
  readonly order_id: string;
  readonly created_at_us: string;
}

const IN_RANGE = `($1::text is null or o.tenant = $1)
    and ($5::timestamptz is null or o.created_at >= $5)
    and ($6::timestamptz is null or o.created_at < $6)
    and ($7::bigint is null
      or (o.created_at, o.order_id) < (timestamptz 'epoch' + $7 * interval '1 microsecond', $8))`;

/** The orders from before $11 that have changed since. The table lacks the steps of an order's first minute. */
const CHANGED = `
  select o.created_at, o.order_id from order_change_times o where o.changed_at >= $11 and o.created_at < $11 and ${IN_RANGE}
  union
  select o.created_at, o.order_id from orders o
  where o.updated_at >= $11 and o.created_at < $11 and o.created_at >= $11 - interval '1 minute' and ${IN_RANGE}`;

/** Postgres plans each call with its values, so it drops the null conditions and picks an index for the rest. */
const FILTERED = `from orders o
  where ${IN_RANGE}
    and ($2::text is null or o.status = $2)
    and ($3::text is null or o.user_id = $3)
    and ($4::text is null or o.reference = $4)`;

const NEWEST = 'order by o.created_at desc, o.order_id desc limit $9';

function statementsFor(
  limits: Limits,
): Readonly<Record<'page' | 'changed' | 'exact' | 'found', string> & { list: ListSql }> {
  const columns = `${orderColumns(limits)}, (extract(epoch from o.created_at) * 1000000)::bigint as created_at_us`;
  // With the ids in an array, Postgres reads these few orders by their key and sorts them.
  const matching = `${FILTERED}
    and ($10::boolean is not true or o.order_id = any(array(table needing)))
    and ($10 is not false or o.order_id not in (table needing))`;
  const filtered = `${matching}
    and ($11::timestamptz is null or o.order_id = any(array(select order_id from (${CHANGED}) c)))`;
  const needing = `needing as (select order_id from ${attentionCases(limits)})`;
  const withQ = `${filtered} and ($12::text is null
    or o.reference = $12 or o.user_id = $12 or o.order_id = $13 or o.workflow_id = any($14::text[]))`;
  return {
    list: { with: needing, filtered: withQ, inRange: IN_RANGE },
    found: `
      with ${needing} select ${columns} ${withQ}
        and (o.order_id = any($15::text[]) or o.workflow_id = any($16::text[])) ${NEWEST}`,
    page: `with ${needing} select ${columns} ${filtered} ${NEWEST}`,
    // Each "offset 0" keeps the planner to this loop, which fetches orders only until the page is full.
    changed: `
      with ${needing} select ${columns}
      from (${CHANGED} order by created_at desc, order_id desc offset 0) c,
        lateral (select o.* ${matching} and o.order_id = c.order_id offset 0) o
      order by c.created_at desc, c.order_id desc limit $9`,
    // Each branch reads at most a page from its own index. One condition with "or" would sort all of a user's orders.
    exact: `
      with ${needing}, found as materialized (
        (select o.* ${filtered} and o.reference = $12 ${NEWEST})
        union all (select o.* ${filtered} and o.user_id = $12 ${NEWEST})
        union all (select o.* ${filtered} and o.order_id = $13)
        union all (select o.* ${filtered} and o.workflow_id = any($14::text[]))
      )
      select distinct on (o.created_at, o.order_id) ${columns} from found o ${NEWEST}`,
  };
}

/** Every tenant that has an order, also one without a token now. It reads one index entry per tenant. */
const TENANTS = `
  with recursive tenants as (
    select min(o.tenant) as tenant from orders o
    union all
    select (select min(o.tenant) from orders o
            where o.tenant > tenants.tenant)
    from tenants where tenant is not null
  )
  select tenant from tenants where tenant is not null`;
