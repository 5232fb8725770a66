import type pg from 'pg';
import { answerOf } from '../domain/outcome.js';
import type { CancelReason, OrderOutcome } from '../domain/outcome.js';
import { isUndone } from '../domain/order.js';
import type { Order, StepRecord } from '../domain/order.js';
import type { ClaimRef } from '../domain/place-order.js';
import { prepared } from '../platform/postgres/prepared.js';
import { ORDER_COLUMNS, toOrderRow } from './order-rows.js';
import type { OrderRow, Row } from './order-rows.js';
import { tellOfSaved, wordOf } from './outcome-feed.js';
import { DECIDE_TO_UNDO, RECORD_ATTENTION, SAVE_OUTCOME } from './order-statements.js';

/** What was decided about an order, once and for all; who comes second follows it. */
export type Decision =
  | { readonly decision: 'keep' }
  | {
      readonly decision: 'undo';
      readonly reason: CancelReason;
      /** Steps whose undo a person has dealt with. Absent in the history of an older worker. */
      readonly dealtWith?: readonly StepRecord[];
    };

/** Where an order stands, to be written to its row. */
export interface OrderState {
  readonly order: Order;
  readonly workflowId: string;
  readonly steps: readonly StepRecord[];
}

/** Where an order stands that is being undone, and by which workflow. */
export interface UndoState extends OrderState {
  readonly undoneBy: string;
}

export interface OutcomeRecord extends OrderState {
  /** Of the workflow that says so, while it runs. */
  readonly runId?: string;
  readonly claim: ClaimRef;
  readonly claimTtlSeconds: number;
  readonly outcome: OrderOutcome;
}

/** An order that has ended now: this very statement saved its answer. */
export interface EndedOrder extends Pick<OutcomeRecord, 'order' | 'steps' | 'outcome'> {
  /** From its claim, by the clock of the database. */
  readonly seconds: number;
}

/** Told of what happens to orders once for each time, by the process that writes it down. */
export interface OrderListener {
  readonly onEnded: (ended: EndedOrder) => void;
  /** An order came to need a person. */
  readonly onAttention: (order: Order) => void;
  /** Those who wait for a saved answer could not be told of it: they find it by themselves. */
  readonly onUntold: (error: unknown) => void;
}

export type OrderStore = ReturnType<typeof createOrderStore>;

/** The order rows, and the end of an order in both tables. Every method is one statement. */
export function createOrderStore(pool: pg.Pool, listener?: OrderListener) {
  return {
    /** @returns undefined also for another tenant's order: it is as good as unknown. */
    async read(tenant: string, orderId: string): Promise<OrderRow | undefined> {
      const { rows } = await pool.query<Row>(prepared(READ, [tenant, orderId]));
      return rows[0] === undefined ? undefined : toOrderRow(rows[0]);
    },

    /**
     * Decides `undo` unless `keep` was decided before: a compare-and-set on one row, written before the
     * first undo. The first reason stays, and so does what persons said of its undos.
     */
    async decideToUndo(state: UndoState, reason: CancelReason): Promise<Decision> {
      const { rows } = await pool.query<DecisionRow>(DECIDE_TO_UNDO, [
        ...orderValues(state),
        reason,
        state.undoneBy,
      ]);
      return toDecision(rows[0]);
    },

    /**
     * Says that an undo needs a person; changes nothing once the order has ended.
     *
     * @returns what the row knows of the steps now: a person may have settled one, in an earlier run of the workflow.
     *   Of an order that has ended nothing is left to undo, and nobody would look for it.
     */
    async recordAttention(state: UndoState): Promise<readonly StepRecord[]> {
      const { rows } = await pool.query<AttentionRow>(RECORD_ATTENTION, [
        state.order.tenant,
        state.order.orderId,
        JSON.stringify(state.steps),
        state.undoneBy,
      ]);
      const [row] = rows;
      if (row?.begins === true) listener?.onAttention(state.order);
      const steps = row?.steps ?? [];
      if (row?.has_ended !== true) return steps;
      return steps.map((step) =>
        isUndone(step) ? step : { ...step, compensationState: 'done' as const },
      );
    },

    /**
     * Ends an order: state, steps and saved answer, both tables at once.
     *
     * A `confirmed` outcome is what decides `keep`; where `undo` was decided before, nothing is written and
     * the caller undoes. So it does where its client has called the order off meanwhile, or was answered with another.
     * Lost rows are written anew, and a claim that names another, unused order is turned to this one: the workflow
     * outranks the row. Repeating it changes nothing.
     *
     * @param hasEnded whether the workflow is closed: what it said is a fact, and no cancel changes it.
     */
    async saveOutcome(record: OutcomeRecord, hasEnded = false): Promise<Decision> {
      const { order, workflowId, runId, claim, outcome } = record;
      const answer = answerOf(outcome, order.orderId, workflowId);
      const { rows } = await pool.query<EndedRow>(
        prepared(SAVE_OUTCOME, [
          ...orderValues(record),
          outcome.status === 'cancelled' ? outcome.reason : null,
          outcome.status,
          claim.scope,
          claim.keyDigest,
          claim.requestHash,
          answer.status,
          JSON.stringify(answer.headers),
          answer.body,
          record.claimTtlSeconds,
          !hasEnded,
        ]),
      );
      const [row] = rows;
      if (row?.saved === true) {
        // Not waited for: the order has ended, whether or not anybody hears of it.
        tellOfSaved(pool, wordOf(workflowId, runId, answer)).catch((error: unknown) =>
          listener?.onUntold(error),
        );
        if (row.ends) {
          listener?.onEnded({ order, steps: record.steps, outcome, seconds: row.seconds });
        }
      }
      return toDecision(row);
    },
  };
}

type DecisionRow = Pick<Row, 'decision' | 'reason' | 'steps'>;

interface AttentionRow {
  readonly has_ended: boolean;
  /** Whether the order needs a person since this very statement. */
  readonly begins: boolean;
  readonly steps: readonly StepRecord[] | null;
}

interface EndedRow extends DecisionRow {
  /** Whether this statement saved the answer: it may have been saved before, or decided otherwise. */
  readonly saved: boolean;
  /** False where the order had ended before, and only its answer was saved again: its key was used past its expiry. */
  readonly ends: boolean;
  readonly seconds: number;
}

function toDecision(row: DecisionRow | undefined): Decision {
  if (row?.decision === 'keep') return { decision: 'keep' };
  if (row?.decision === 'undo' && row.reason !== null) {
    const dealtWith = row.steps?.filter(({ interventions }) => interventions !== undefined);
    return { decision: 'undo', reason: row.reason, dealtWith: dealtWith ?? [] };
  }
  throw new Error('A decision must be in the row that was just written.');
}

/** $1–$8 of the statements that write an order. */
function orderValues({ order, workflowId, steps }: OrderState): unknown[] {
  return [
    order.orderId,
    order.tenant,
    workflowId,
    order.amountMinor,
    order.currency,
    JSON.stringify(order.items),
    order.paymentMethod,
    JSON.stringify(steps),
  ];
}

const READ = `select ${ORDER_COLUMNS} from orders o where o.tenant = $1 and o.order_id = $2`;
