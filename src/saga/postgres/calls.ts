/** The SQL of operator actions, and of the leases and results of the calls that they are about. */
import type { Queryable } from '../../util/queryable.ts';
import { interventionOf, isTime } from '../common/index.ts';
import type { OperatorAction, SagaRef, StepRecord } from '../common/index.ts';
import { prepared } from './prepared.ts';
import type { SupportTables } from './table.ts';

export type Ref = Pick<SagaRef, 'tenant' | 'id'>;

/** What is stored of a compensation, a pivot, or a forward-only saga's step. */
export interface StoredCall {
  readonly step: string;
  /** An operator has resolved it, so no attempt gets a lease. */
  readonly isBlocked: boolean;
  readonly isInFlight: boolean;
  /** An attempt's lease has expired without a result. */
  readonly isAbandoned: boolean;
  readonly isInDoubt: boolean;
  readonly result: Partial<StepRecord> | null;
  readonly lastError: string | null;
}

export interface StoredAction extends OperatorAction {
  readonly actionId: number;
  readonly isSignalled: boolean;
}

export interface CallFacts {
  readonly calls: readonly StoredCall[];
  /** The operators' actions, oldest first. */
  readonly actions: readonly StoredAction[];
}

export interface LeaseRequest {
  readonly token: string;
  readonly seconds: number;
  /** Whether an earlier attempt has ended without a definite result. */
  readonly isInDoubt: boolean;
  /** Whether there were attempts before. If none of them had a lease, nothing is known of them. */
  readonly wasCalled: boolean;
}

export interface AttemptEnd {
  readonly token: string;
  readonly isInDoubt: boolean;
  /** The fields of the step's record, if the attempt has settled the call. */
  readonly result?: Partial<StepRecord>;
  readonly error?: string;
}

export type Calls = ReturnType<typeof createCalls>;

/** Only a saga with a pivot uses the column `outcome`, so no other needs it in a table of its own. */
type Tables = Required<SupportTables> & { readonly hasOutcomes: boolean };

/** @param saga the workflow type. */
export function createCalls(tables: Tables, saga: string) {
  const sql = statementsOn(tables, extraColumnsOf(tables));
  const run = <Row extends object>(db: Queryable, text: string, ref: Ref, ...values: unknown[]) =>
    db.query<Row>(prepared(text, [saga, ref.tenant, ref.id, ...values]));

  return {
    async read(db: Queryable, ref: Ref): Promise<CallFacts> {
      const [row] = (await run<CallFacts>(db, sql.read, ref)).rows;
      const actions = (row?.actions ?? []).map((one) => ({
        actionId: one.actionId,
        isSignalled: one.isSignalled,
        step: one.step,
        nth: one.nth,
        ...interventionOf({ ...one, at: new Date(one.at).toISOString() }),
      }));
      return { calls: row?.calls ?? [], actions };
    },

    /** The caller holds the lock of the saga's row, and has checked that the action is new. */
    async addAction(
      tx: Queryable,
      ref: Ref,
      added: Omit<OperatorAction, 'nth'>,
      isSignalled: boolean,
    ) {
      const { step, action, who, operator = null, why, at, terms = null, outcome = null } = added;
      const values = [step, action, who, operator, why, isTime(at) ? at : null, isSignalled];
      await run(
        tx,
        sql.addAction,
        ref,
        ...values,
        ...(tables.hasTerms ? [terms && JSON.stringify(terms)] : []),
        ...(tables.hasOutcomes ? [outcome] : []),
      );
    },

    async setTerms(
      tx: Queryable,
      ref: Ref,
      { actionId }: StoredAction,
      terms: object,
    ): Promise<void> {
      if (tables.hasTerms) await run(tx, sql.setTerms, ref, actionId, JSON.stringify(terms));
    },

    async markSignalled(db: Queryable, ref: Ref, { actionId }: StoredAction): Promise<void> {
      await run(db, sql.markSignalled, ref, actionId);
    },

    /** Sets either flag. A call that has no row yet was made without a lease, and is in doubt. */
    async flag(tx: Queryable, ref: Ref, step: string, isBlocked: boolean, isInDoubt: boolean) {
      await run(tx, sql.flag, ref, step, isBlocked, isInDoubt);
    },

    /** Several attempts may hold a lease at once. @returns false if the call is settled or blocked. */
    async takeLease(
      db: Queryable,
      ref: Ref,
      step: string,
      request: LeaseRequest,
    ): Promise<boolean> {
      const { token, seconds, isInDoubt, wasCalled } = request;
      const values = [step, token, seconds, isInDoubt, wasCalled];
      return (await run(db, sql.takeLease, ref, ...values)).rowCount === 1;
    },

    /** A call without a row was made without a lease. @returns false if it is in flight, settled or blocked. */
    async settle(
      tx: Queryable,
      ref: Ref,
      step: string,
      result: Partial<StepRecord>,
    ): Promise<boolean> {
      return (await run(tx, sql.settle, ref, step, result)).rowCount === 1;
    },

    async releaseLease(tx: Queryable, ref: Ref, step: string, end: AttemptEnd): Promise<void> {
      const { token, isInDoubt, result = null, error = null } = end;
      const values = [step, token, isInDoubt, result, error];
      await run(tx, sql.releaseLease, ref, ...values);
    },
  };
}

const OF_SAGA = 'saga = $1 and tenant = $2 and saga_id = $3';
const KEY = '(saga_id, step, saga, tenant)';
const NOW = 'extract(epoch from clock_timestamp())';

/** Whether an entry of `leases` is live. A lease that begins in the future was taken while the clock was ahead. */
export const IS_LIVE = `${NOW} between (value -> 0)::numeric and (value -> 1)::numeric`;

/** The columns of `actions` that only some sagas use. */
const extraColumnsOf = ({ hasTerms, hasOutcomes }: Tables): string[] => [
  ...(hasTerms ? ['terms'] : []),
  ...(hasOutcomes ? ['outcome'] : []),
];

const statementsOn = ({ actions, calls }: Tables, extra: readonly string[]) => ({
  read: `
    select (
      select json_agg(c) from (
        select step, is_blocked as "isBlocked", is_in_doubt as "isInDoubt", result, last_error as "lastError",
          live > 0 as "isInFlight", held > live as "isAbandoned"
        from ${calls}, lateral (select count(*) as held, count(*) filter (where ${IS_LIVE}) as live from jsonb_each(leases)) l
        where ${OF_SAGA}) c
    ) as calls, (
      select json_agg(a order by "actionId") from (
        select action_id as "actionId", is_signalled as "isSignalled", step, action, who, operator, why, at,
          ${extra.map((column) => `${column},`).join(' ')}
          row_number() over (partition by step, action, who, operator, why order by action_id) as nth
        from ${actions} where ${OF_SAGA}) a
    ) as actions`,

  addAction: `
    insert into ${actions} (saga, tenant, saga_id, step, action, who, operator, why, at, is_signalled${extra.map((column) => `, ${column}`).join('')})
    values ($1, $2, $3, $4, $5, $6, $7, $8, coalesce($9, clock_timestamp()), $10${extra.map((_, index) => `, $${11 + index}`).join('')})`,

  setTerms: `update ${actions} set terms = $5 where ${OF_SAGA} and action_id = $4`,

  markSignalled: `update ${actions} set is_signalled = true where ${OF_SAGA} and action_id = $4`,

  flag: `
    insert into ${calls} as c (saga, tenant, saga_id, step, is_blocked, is_in_doubt) values ($1, $2, $3, $4, $5, true)
    on conflict ${KEY} do update set is_blocked = c.is_blocked or $5, is_in_doubt = c.is_in_doubt or $6`,

  takeLease: `
    insert into ${calls} as c (saga, tenant, saga_id, step, leases, is_in_doubt)
    values ($1, $2, $3, $4, jsonb_build_object($5::text, jsonb_build_array(${NOW}, ${NOW} + $6::numeric)), $7 or $8)
    on conflict ${KEY} do update set leases = c.leases || excluded.leases, is_in_doubt = c.is_in_doubt or $7
    where not c.is_blocked and c.result is null`,

  settle: `
    insert into ${calls} as c (saga, tenant, saga_id, step, is_in_doubt, result) values ($1, $2, $3, $4, true, $5)
    on conflict ${KEY} do update set result = excluded.result
    where c.result is null and c.is_blocked is false and not exists (select from jsonb_each(c.leases) where ${IS_LIVE})`,

  /** A restore may have lost the lease, and with it what was known of other attempts. */
  releaseLease: `
    insert into ${calls} as c (saga, tenant, saga_id, step, is_in_doubt, result, last_error)
    values ($1, $2, $3, $4, true, $7, $8)
    on conflict ${KEY} do update set leases = c.leases - $5::text, is_in_doubt = c.is_in_doubt or $6,
      result = coalesce(c.result, excluded.result), last_error = coalesce($8, c.last_error)`,
});
