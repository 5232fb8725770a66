import type pg from 'pg';
import { inTransaction } from '../saga/postgres/index.js';

/** The owner of a token. */
export interface Client {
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
      const { rows } = await pool.query<Client>(FIND, [digest]);
      return rows[0];
    },

    async hasTenants(): Promise<boolean> {
      const { rows } = await pool.query<{ found: boolean }>(HAS_TENANTS);
      return rows[0]?.found === true;
    },

    /** @returns false if the client already has a valid token. */
    async add({ kind, name }: Client, digest: string): Promise<boolean> {
      return (await change(ADD, [kind, name, digest])) === 1;
    },

    /**
     * Gives a client a new token. Its current tokens expire after the overlap.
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
      const { rows } = await pool.query<ClientToken>(LIST);
      return rows;
    },
  };
}

const IS_VALID = '(expires_at is null or expires_at > now())';

const FIND = `select kind, name from client_tokens where token_digest = $1 and ${IS_VALID}`;

const HAS_TENANTS = `
  select exists (select from client_tokens where kind = 'tenant' and ${IS_VALID}) as found`;

const ADD = `
  insert into client_tokens (kind, name, token_digest)
  select $1, $2, $3
  where not exists (select from client_tokens where kind = $1 and name = $2 and ${IS_VALID})`;

/** `least` ignores null, so a token without an expiry gets one, and a token with an earlier expiry keeps it. */
const ROTATE = `
  with old as (
    update client_tokens set expires_at = least(expires_at, now() + make_interval(secs => $4))
    where kind = $1 and name = $2 and ${IS_VALID}
    returning token_digest
  )
  insert into client_tokens (kind, name, token_digest)
  select $1, $2, $3 where exists (select from old)`;

const REVOKE = `
  update client_tokens set expires_at = now()
  where kind = $1 and name = $2 and starts_with(token_digest, $3) and ${IS_VALID}`;

const LIST = `
  select left(token_digest, ${TOKEN_ID_DIGITS}) as id, kind, name, created_at as "createdAt",
    expires_at as "expiresAt", ${IS_VALID} as "isGood"
  from client_tokens
  order by kind desc, name, created_at`;
