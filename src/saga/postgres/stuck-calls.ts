/** Keeps a resolve from racing a call: no attempt runs without a lease, and none gets one once a resolve is stored. */
import type pg from 'pg';
import { isFinal } from '../common/index.js';
import type { Intervention, StateField, StepRecord } from '../common/index.js';
import type { AttemptEnd, Calls, LeaseRequest, Ref, StoredAction } from './calls.js';
import type { Report, RowState } from './derived-state.js';
import type { Change, Changed } from './step-writer.js';

export interface ActionRequest extends Omit<Intervention, 'at'> {
  /** Default: the stuck step. */
  readonly step?: string | undefined;
}

/** Applies a change under the row's lock, after `prepare`. */
export type Amend = (
  ref: Ref,
  change: Change,
  prepare?: (tx: pg.ClientBase, row: RowState | undefined) => Promise<Change | undefined>,
) => Promise<Changed>;

export type StuckCalls = {
  /** @returns false if the call is settled or resolved. */
  takeLease: (ref: Ref, step: string, request: LeaseRequest) => Promise<boolean>;

  /** Stores how an attempt has ended. @param planned the saga's steps, if its row has none yet. */
  releaseLease: (
    ref: Ref,
    step: string,
    end: AttemptEnd,
    planned: readonly StepRecord[],
  ) => Promise<Changed>;

  /**
   * Stores an operator's action on a stuck call. Once a call is resolved, it takes only a repeat of that resolve.
   *
   * @param known `isVerified` is false if the histories could not be read, so that the row may be out of date.
   * @returns false if the call is not stuck.
   */
  addAction(
    ref: Ref,
    request: ActionRequest,
    known: Required<Pick<Report, 'leased'>> & { readonly isVerified: boolean },
  ): Promise<boolean>;

  /** Lists a saga's operator actions, oldest first. */
  actionsOf: (ref: Ref) => Promise<readonly StoredAction[]>;

  markSignalled: (ref: Ref, action: StoredAction) => Promise<void>;
};

/** @param open returns the pool once the tables exist. */
export function createStuckCalls(
  open: () => Promise<pg.Pool>,
  calls: Calls,
  amend: Amend,
  field: StateField,
): StuckCalls {
  return {
    takeLease: async (ref, step, request) => calls.takeLease(await open(), ref, step, request),

    releaseLease: (ref, step, end, planned) =>
      amend(ref, { recalled: planned, leased: [step] }, async (tx) => {
        await calls.releaseLease(tx, ref, step, end);
        return undefined;
      }),

    async addAction(ref, request, { leased, isVerified }) {
      // The actions that a worker of 0.1.0 has kept in the row alone come first.
      await amend(ref, {});
      let isAccepted = false;
      await amend(ref, { leased }, async (tx, row) => {
        const steps = row === undefined || isFinal(row.status) ? [] : (row.steps ?? []);
        const step = targetOf(steps, request, field);
        if (step === undefined) return undefined;
        const resolve = step.interventions?.find(({ action }) => action === 'resolve');
        isAccepted = resolve === undefined || isRepeat(request, resolve);
        if (resolve !== undefined) return undefined;
        await calls.addAction(tx, ref, { ...request, step: step.name, at: '' }, false);
        return request.action === 'resolve' && !isVerified ? { inDoubt: [step.name] } : undefined;
      });
      return isAccepted;
    },

    actionsOf: async (ref) => (await calls.read(await open(), ref)).actions,

    markSignalled: async (ref, action) => calls.markSignalled(await open(), ref, action),
  };
}

/** A repeated resolve without a step means the step that it meant before, and not the next one that is stuck. */
function targetOf(
  steps: readonly StepRecord[],
  request: ActionRequest,
  field: StateField,
): StepRecord | undefined {
  const earlier = steps.find(({ interventions }) =>
    interventions?.some((one) => isRepeat(request, one)),
  );
  const wanted = request.step ?? earlier?.name;
  return steps.find((step) => step[field] === 'stuck' && step.name === (wanted ?? step.name));
}

const isRepeat = (request: ActionRequest, earlier: Intervention): boolean =>
  request.action === 'resolve' &&
  earlier.action === 'resolve' &&
  (request.operator ?? request.who) === (earlier.operator ?? earlier.who) &&
  request.why === earlier.why;
