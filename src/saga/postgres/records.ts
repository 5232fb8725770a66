import type pg from 'pg';
import type { Queryable } from '../../util/queryable.ts';
import type { RecordRef, SagaRef, SagaStatus } from '../common/index.ts';
import { batchedRead } from './batched-read.ts';
import { inTransaction } from './borrow.ts';
import { Overloaded } from './errors.ts';
import { prepared } from './prepared.ts';
import type { SagaTable } from './table.ts';
import { runCallback } from './user-callback.ts';

/** A request with an idempotency key. */
/** What it takes to find a request's record. */
export interface RequestRef extends RecordRef {
  readonly workflowId: string;
}

export interface KeyedRequest extends RequestRef {
  /** The raw key. It is stored for support queries and goes nowhere else. */
  readonly key: string;
}

/** A final response, which is replayed byte for byte. Header names are in lower case. */
export interface StoredResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

interface SqlPart {
  /** @param first the number of its first parameter. */
  readonly sql: (first: number) => string;
  readonly values: readonly unknown[];
}

/** Statements on the resource's table. They take effect only if the CTE `claim` holds the record. */
export interface RowWrites {
  readonly insert: (resourceId: string) => SqlPart;
  /** Deletes the rows that were written for this key and never used. */
  readonly deleteOthers: (keptId: string) => SqlPart;
  readonly admit?: Admit | undefined;
  /** True if a row keeps its key from a new resource after the record has gone. */
  readonly keepsKey?: boolean | undefined;
}

/** Runs in the transaction that inserts a new saga's row, after the insert. If it throws, nothing is stored. */
export type Admit = (tx: pg.ClientBase) => Promise<void>;

export type RecordState =
  | { readonly kind: 'new' | 'unfinished'; readonly resourceId: string; readonly lacksRow?: true }
  | {
      readonly kind: 'completed';
      readonly resourceId: string;
      readonly response: StoredResponse;
      /** True if the resource's row is lost, or is in the table of another saga with the same workflow IDs. */
      readonly lacksRow?: true;
    }
  | { readonly kind: 'other-body'; readonly finished: boolean; readonly isOtherSaga?: true };

/** A key that has no record any more, but whose saga still has its row. */
export interface PurgedKey {
  readonly kind: 'purged';
  readonly resourceId: string;
  readonly status: SagaStatus;
}

type Sagas = Pick<SagaTable<unknown>, 'name' | 'id' | 'only'>;

/** The key belongs to another saga in the same scope. */
export const OTHER_SAGA = { kind: 'other-body', finished: true, isOtherSaga: true } as const;

/** The loser of an insert reads the winner's record in its second round, unless a purge has deleted it. */
const MAX_ROUNDS = 5;

export type Records = {
  /**
   * Inserts the record together with its resource's row, or returns the state of the record that came first.
   * It writes nothing for a purged key that a row keeps.
   *
   * @param isFree whether an expired record may be deleted. That holds only if nothing else remembers its key.
   */
  take(
    request: KeyedRequest,
    resourceId: string,
    rows: RowWrites,
    isFree: (resourceId: string) => Promise<boolean>,
  ): Promise<RecordState | PurgedKey>;

  /** The record's state, also after its expiry. */
  find(request: RequestRef): Promise<RecordState | undefined>;

  /** @returns undefined if the key has a record, or no row. */
  findPurged(request: KeyedRequest): Promise<PurgedKey | undefined>;

  /**
   * Points a lost or unfinished record at the resource that the key's workflow has, and deletes unused rows.
   *
   * @param hasEnded whether the workflow is closed, so that only the caller would complete the record.
   */
  adopt(
    request: KeyedRequest,
    resourceId: string,
    rows: RowWrites,
    hasEnded?: boolean,
  ): Promise<void>;

  /** Deletes an unfinished record whose key turned out to belong to the resource `keptId`. */
  release(request: KeyedRequest, keptId: string, rows: RowWrites): Promise<void>;

  /** Deletes expired records, by the database's clock. @returns how many. */
  purge(limit: number): Promise<number>;
};

/** The idempotency records, in `table`: one row per key, and the first insert wins. @param sagas the rows of the saga that asks. */
export function createRecords(pool: pg.Pool, table: string, sagas?: Sagas): Records {
  const statements = statementsOn(table, sagas);
  const read: (request: RequestRef) => Promise<RecordRow | undefined> = batchedRead(
    pool,
    ['tenant', 'scope', 'keyDigest'],
    statements.read,
  );
  return {
    async take(request, resourceId, rows, isFree) {
      for (let round = 1; round <= MAX_ROUNDS; round += 1) {
        const row = await read(request);
        if (row !== undefined) {
          if (!(row.expired && (await isFree(row.resource_id)))) return toState(row, request);
          await pool.query(statements.deleteExpired, keyOf(request));
        }
        if (await insert(request, resourceId, rows)) return { kind: 'new', resourceId };
        const purged = rows.keepsKey ? await findPurged(request) : undefined;
        if (purged !== undefined) return purged;
      }
      throw new Overloaded('requests with this key');
    },

    async find(request) {
      const row = await read(request);
      return row && toState(row, request);
    },

    findPurged,

    async adopt(request, resourceId, rows, hasEnded = false) {
      const values = [...valuesOf(request, resourceId), hasEnded];
      await write(
        pool,
        statements.adopt,
        values,
        rows.insert(resourceId),
        rows.deleteOthers(resourceId),
      );
    },

    async release(request, keptId, rows) {
      const values = [...keyOf(request), request.requestHash, keptId];
      await write(pool, statements.release, values, rows.deleteOthers(keptId));
    },

    async purge(limit) {
      return (await pool.query(statements.purge, [limit])).rowCount ?? 0;
    },
  };

  async function findPurged(request: KeyedRequest): Promise<PurgedKey | undefined> {
    if (sagas === undefined) return undefined;
    const values = [...keyOf(request), request.workflowId];
    return (await pool.query<PurgedKey>(findPurgedIn(table, sagas), values)).rows[0];
  }

  async function insert(request: KeyedRequest, id: string, rows: RowWrites): Promise<boolean> {
    const claim = statements.insert(rows.keepsKey ? sagas : undefined);
    const insertOn = (db: Queryable): Promise<boolean> =>
      write(db, claim, valuesOf(request, id), rows.insert(id));
    if (rows.admit === undefined) return insertOn(pool);
    return inTransaction(pool, async (tx) => {
      const isNew = await insertOn(tx);
      if (isNew) await runCallback(tx, 'admit', () => rows.admit?.(tx));
      return isNew;
    });
  }

  /** Runs the record's statement and the other parts as one. @returns whether it wrote the record. */
  async function write(
    db: Queryable,
    claim: string,
    values: unknown[],
    ...parts: SqlPart[]
  ): Promise<boolean> {
    let sql = `with claim as (${claim})`;
    for (const [index, part] of parts.entries()) {
      sql += `, part_${index} as (${part.sql(values.length + 1)})`;
      values.push(...part.values);
    }
    return (await db.query(prepared(`${sql} select from claim`, values))).rowCount === 1;
  }
}

interface RecordRow {
  readonly request_hash: string;
  readonly resource_id: string;
  /** The response's three columns are null until the record is completed. */
  readonly answer_status: number | null;
  readonly answer_headers: Readonly<Record<string, string>> | null;
  readonly answer_body: string | null;
  readonly expired: boolean;
  readonly workflow_id: string;
  /** Whether the resource's row is this saga's. Null if the saga's table has no such row. */
  readonly is_own: boolean | null;
}

function toState(row: RecordRow, { requestHash, workflowId }: RequestRef): RecordState {
  // The row decides, so that a key still replays after a change of `workflowIdPrefix`.
  if (!(row.is_own ?? row.workflow_id === workflowId)) return OTHER_SAGA;
  const { answer_status: status, answer_headers: headers, answer_body: body } = row;
  const finished = status !== null && headers !== null && body !== null;
  if (row.request_hash !== requestHash) return { kind: 'other-body', finished };
  const resource = {
    resourceId: row.resource_id,
    ...(row.is_own === null && { lacksRow: true as const }),
  };
  if (!finished) return { kind: 'unfinished', ...resource };
  return { kind: 'completed', ...resource, response: { status, headers, body } };
}

export const keyOf = ({ tenant, scope, keyDigest }: RecordRef): unknown[] => [
  tenant,
  scope,
  keyDigest,
];

/** The parameters that write a saga's lost record again. Its raw key is not known any more. */
export const recordValuesOf = ({ id, workflowId }: SagaRef, record: RecordRef): unknown[] => [
  ...keyOf(record),
  record.requestHash,
  id,
  workflowId,
];

const valuesOf = (request: KeyedRequest, resourceId: string): unknown[] => [
  ...keyOf(request),
  request.key,
  request.requestHash,
  resourceId,
  request.workflowId,
];

/**
 * The rows of a key of the tenant $1. `is true` leaves Postgres only the index of the workflow IDs. Without statistics,
 * it could choose another one, and read all the rows of a tenant.
 */
const rowsOfKey = ({ name, only = 'true' }: Sagas, workflowId: string): string =>
  `from ${name} o where o.workflow_id = ${workflowId} and (o.tenant = $1 and ${only}) is true`;

/** Stored sagas may share a key. It then belongs to the latest one that is decided. */
const findPurgedIn = (table: string, sagas: Sagas): string => `
  select 'purged' as kind, o.${sagas.id} as "resourceId", o.status ${rowsOfKey(sagas, '$4')}
    and not exists (select from ${table} c where c.tenant = $1 and c.scope = $2 and c.key_digest = $3)
  order by o.decision is null, o.created_at desc limit 1`;

const statementsOn = (table: string, sagas: Sagas | undefined) => ({
  /** @param keepers the rows that keep their keys. The check is part of the insert, so no purge can come in between. */
  insert: (keepers: Sagas | undefined): string => `
    insert into ${table} (tenant, scope, key_digest, idempotency_key, request_hash, resource_id, workflow_id)
    select $1, $2, $3, $4, $5, $6, $7
    ${keepers ? `where not exists (select ${rowsOfKey(keepers, '$7')})` : ''}
    on conflict do nothing
    returning resource_id`,

  read: `
    select request_hash, resource_id, answer_status, answer_headers, answer_body,
      coalesce(expires_at <= now(), false) as expired, workflow_id,
      ${sagas ? `(select ${sagas.only ?? 'true'} from ${sagas.name} o where o.${sagas.id} = c.resource_id)` : 'true'} as is_own
    from ${table} c where tenant = k.tenant and scope = k.scope and key_digest = k.keyDigest`,

  deleteExpired: `
    delete from ${table} where tenant = $1 and scope = $2 and key_digest = $3 and expires_at <= now()`,

  /**
   * An unfinished record normally never expires. One that points at a closed workflow expires after an hour, or it would
   * block its key permanently if the request's process died.
   */
  adopt: `
    insert into ${table} as c
      (tenant, scope, key_digest, idempotency_key, request_hash, resource_id, workflow_id, expires_at)
    values ($1, $2, $3, $4, $5, $6, $7, case when $8 then now() + interval '1 hour' end)
    on conflict (tenant, scope, key_digest) do update set
      idempotency_key = excluded.idempotency_key, request_hash = excluded.request_hash,
      resource_id = excluded.resource_id, workflow_id = excluded.workflow_id,
      expires_at = case c.status when 'processing' then excluded.expires_at else c.expires_at end
    where c.status = 'processing' or c.resource_id = excluded.resource_id
    returning resource_id`,

  release: `
    delete from ${table}
    where tenant = $1 and scope = $2 and key_digest = $3 and request_hash = $4
      and resource_id <> $5 and status = 'processing'
    returning resource_id`,

  purge: `
    delete from ${table} c using (
      select tenant, scope, key_digest from ${table} where expires_at <= now()
      order by expires_at limit $1 for update skip locked
    ) as old
    where c.tenant = old.tenant and c.scope = old.scope and c.key_digest = old.key_digest`,
});
