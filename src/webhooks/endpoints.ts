/** A tenant's webhook endpoints in Postgres. */
import { randomBytes } from 'node:crypto';
import type pg from 'pg';
import { inTransaction } from '../saga/postgres/index.ts';
import { newSecret } from './signature.ts';

/** Triggers write the events of a saga's own state, and `src/money/mirror/money-events.ts` those of the provider's. */
export const EVENT_TYPES = [
  'order.confirmed',
  'order.cancelled',
  'order.requires_action',
  'order.needs_attention',
  'refund.succeeded',
  'refund.failed',
  'refund.needs_attention',
  'order.disputed',
  'order.failed',
] as const;
export type EventType = (typeof EVENT_TYPES)[number];

export const MAX_ENDPOINTS = 16;

/**
 * An endpoint keeps several old secrets, so that repeating a rotation whose response was lost does not end the secret
 * in use.
 */
const MAX_OLD_SECRETS = 4;

export interface Endpoint {
  readonly id: string;
  readonly url: string;
  readonly events: readonly EventType[];
  readonly status: 'enabled' | 'disabled';
  readonly createdAt: Date;
}

export interface EndpointWithSecret extends Endpoint {
  readonly secret: string;
}

/** An absent field stays as it is. */
export interface EndpointChange {
  readonly url?: string | undefined;
  readonly credentials?: string | null | undefined;
  readonly events?: readonly EventType[] | undefined;
  readonly status?: Endpoint['status'] | undefined;
}

export interface Endpoints {
  /** @returns undefined if the tenant already has `MAX_ENDPOINTS`. */
  create(
    tenant: string,
    url: string,
    events: readonly EventType[],
    credentials?: string | null,
  ): Promise<EndpointWithSecret | undefined>;
  list(tenant: string): Promise<Endpoint[]>;
  /** Like the methods below, it returns undefined for an unknown id and for another tenant's. */
  read(tenant: string, id: string): Promise<Endpoint | undefined>;
  /** A new URL or status also ends a pause. */
  update(tenant: string, id: string, change: EndpointChange): Promise<Endpoint | undefined>;
  rotateSecret(tenant: string, id: string): Promise<EndpointWithSecret | undefined>;
  delete(tenant: string, id: string): Promise<Endpoint | undefined>;
}

const COLUMNS = 'endpoint_id as id, url, events, status, created_at as "createdAt"';
const OF_TENANT = `tenant = $1 and status <> 'deleted'`;

const UPDATE = `
  with updated as (
    update webhook_endpoints set url = coalesce($3, url), credentials = case when $4 then credentials else $5 end,
      events = coalesce($6, events), status = coalesce($7, status),
      is_switched_off = coalesce($7 = 'disabled', is_switched_off)
    where ${OF_TENANT} and endpoint_id = $2 returning ${COLUMNS}
  ),
  resumed as (delete from webhook_failures where endpoint_id = (select id from updated) and coalesce($3, $7) is not null)
  table updated`;

export function createEndpoints(pool: pg.Pool): Endpoints {
  const first = async <Row extends Endpoint>(sql: string, ...values: unknown[]) =>
    (await pool.query<Row>(sql, values)).rows[0];
  return {
    create: (tenant, url, events, credentials) =>
      inTransaction(pool, async (client) => {
        // Concurrent requests would each count the same endpoints.
        await client.query(
          `select pg_advisory_xact_lock(hashtext('webhook_endpoints'), hashtext($1))`,
          [tenant],
        );
        const { rows } = await client.query<EndpointWithSecret>(
          `insert into webhook_endpoints (tenant, endpoint_id, url, events, secret, credentials)
           select $1, $2, $3, $4, $5, $6
           where (select count(*) from webhook_endpoints where ${OF_TENANT}) < ${MAX_ENDPOINTS}
           returning ${COLUMNS}, secret`,
          [tenant, `we_${randomBytes(16).toString('hex')}`, url, events, newSecret(), credentials],
        );
        return rows[0];
      }),

    list: async (tenant) => {
      const sql = `select ${COLUMNS} from webhook_endpoints where ${OF_TENANT} order by created_at`;
      return (await pool.query<Endpoint>(sql, [tenant])).rows;
    },

    read: (tenant, id) =>
      first(
        `select ${COLUMNS} from webhook_endpoints where ${OF_TENANT} and endpoint_id = $2`,
        tenant,
        id,
      ),

    update: (tenant, id, { url, credentials, events, status }) =>
      first(UPDATE, tenant, id, url, credentials === undefined, credentials, events, status),

    rotateSecret: (tenant, id) =>
      first<EndpointWithSecret>(
        `update webhook_endpoints set secret = $3, old_secrets =
           jsonb_build_object('secret', secret, 'expiresAt', now() + interval '24 hours')
             || (old_secrets - ${MAX_OLD_SECRETS - 1})
         where ${OF_TENANT} and endpoint_id = $2 returning ${COLUMNS}, secret`,
        tenant,
        id,
        newSecret(),
      ),

    // There may be too many pending deliveries for one statement, so the workers end them in batches.
    delete: (tenant, id) =>
      first(
        `update webhook_endpoints set status = 'deleted', secret = null, credentials = null, old_secrets = '[]'
         where ${OF_TENANT} and endpoint_id = $2 returning ${COLUMNS}`,
        tenant,
        id,
      ),
  };
}
