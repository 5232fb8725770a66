import type pg from 'pg';
import { inTransaction } from '../../saga/postgres/index.ts';

/** What an operator's token may not do. A full token has neither field. */
export interface TokenLimits {
  /** The only tenant whose orders it reaches. */
  readonly tenant?: string;
  readonly readOnly?: true;
}

/** The owner of a token. */
export interface Client extends TokenLimits {
  readonly kind: 'tenant' | 'operator';
  readonly name: string;
}

/** The fields of a token that are safe to show. */
export interface ClientToken extends Client {
  /** The first digits of its digest. The token cannot be derived from them. */
  readonly id: string;
  readonly createdAt: Date;
  /** Null if it does not expire. */
  readonly expiresAt: Date | null;
  readonly isGood: boolean;
}

/** 12 of the digest's 64 hex digits, which makes a collision unlikely even among a million tokens. */
export const TOKEN_ID_DIGITS = 12;

export type ClientStore = ReturnType<typeof createClientStore>;

/** Stores clients in Postgres by the digests of their tokens. */
export function createClientStore(pool: pg.Pool) {
  /** Serializes changes, because a statement does not see a token that another one is about to commit. */
  const change = (sql: string, values: readonly unknown[]): Promise<number> =>
    inTransaction(pool, async (client) => {
      // This lock mode does not block the API's reads.
      await client.query('lock table client_tokens in share row exclusive mode');
      const { rowCount } = await client.query(sql, [...values]);
      return rowCount ?? 0;
    });

  return {
    /** @returns undefined if no valid token has this digest. */
    async find(digest: string): Promise<Client | undefined> {
      const { rows } = await pool.query<{ client: Client }>(FIND, [digest]);
      return rows[0]?.client;
    },

    async hasTenants(): Promise<boolean> {
      const { rows } = await pool.query<{ found: boolean }>(HAS_TENANTS);
      return rows[0]?.found === true;
    },

    /** @returns false if the client already has a valid token. */
    async add({ kind, name, tenant, readOnly }: Client, digest: string): Promise<boolean> {
      return (await change(ADD, [kind, name, digest, tenant, readOnly === true])) === 1;
    },

    /**
     * Gives a client a new token with the same limits. Its current tokens expire after the overlap.
     *
     * @returns false if there is no such client.
     */
    async rotate({ kind, name }: Client, digest: string, overlapSeconds: number): Promise<boolean> {
      return (await change(ROTATE, [kind, name, digest, overlapSeconds])) === 1;
    },

    /**
     * Revokes a client's valid tokens immediately.
     *
     * @param tokenId the one token to revoke, or undefined for all.
     * @returns the number of revoked tokens.
     */
    revoke({ kind, name }: Client, tokenId: string | undefined): Promise<number> {
      return change(REVOKE, [kind, name, tokenId ?? '']);
    },

    /** Lists all tokens, including expired and revoked ones. */
    async list(): Promise<readonly ClientToken[]> {
      const { rows } = await pool.query<ClientToken & { client: Client }>(LIST);
      return rows.map(({ id, client, ...times }) => ({ id, ...client, ...times }));
    },
  };
}

const IS_VALID = '(expires_at is null or expires_at > now())';

/** A limited operator is stored as `staff`. */
const KIND = `case kind when 'staff' then 'operator' else kind end`;

const OF_CLIENT = `${KIND} = $1 and name = $2 and ${IS_VALID}`;

const CLIENT = `json_strip_nulls(json_build_object(
  'kind', ${KIND}, 'name', name, 'tenant', tenant, 'readOnly', nullif(is_read_only, false))) as client`;

const FIND = `select ${CLIENT} from client_tokens where token_digest = $1 and ${IS_VALID}`;

const HAS_TENANTS = `
  select exists (select from client_tokens where kind = 'tenant' and ${IS_VALID}) as found`;

const ADD = `
  insert into client_tokens (kind, name, token_digest, tenant, is_read_only)
  select case when $4::text is not null or $5 then 'staff' else $1 end, $2, $3, $4, $5
  where not exists (select from client_tokens where ${OF_CLIENT})`;

/**
 * `least` ignores null, so a token without an expiry gets one, and a token with an earlier expiry keeps it.
 * If a name has both a full and a limited token stored, the limited one counts.
 */
const ROTATE = `
  with old as (
    update client_tokens set expires_at = least(expires_at, now() + make_interval(secs => $4))
    where ${OF_CLIENT}
    returning kind, tenant, is_read_only
  )
  insert into client_tokens (kind, name, token_digest, tenant, is_read_only)
  select kind, $2, $3, tenant, is_read_only from old order by kind = 'staff' desc limit 1`;

const REVOKE = `
  update client_tokens set expires_at = now()
  where ${OF_CLIENT} and starts_with(token_digest, $3)`;

const LIST = `
  select left(token_digest, ${TOKEN_ID_DIGITS}) as id, ${CLIENT}, created_at as "createdAt",
    expires_at as "expiresAt", ${IS_VALID} as "isGood"
  from client_tokens
  order by ${KIND} desc, name, created_at`;
