/** Changes a saga's steps, always under the lock of its row, and together with the facts that they derive from. */
import { isDeepStrictEqual } from 'node:util';
import type pg from 'pg';
import {
  actionsIn,
  countOf,
  findStep,
  isFinal,
  isSettled,
  NO_ACTION,
  persistentFieldOf,
  withLatestActions,
} from '../common/index.ts';
import type { OperatorAction, StateField, StepRecord } from '../common/index.ts';
import type { CallFacts, Calls, Ref } from './calls.ts';
import { deriveStatus, deriveSteps, resolvedIn } from './derived-state.ts';
import type { Report, RowState } from './derived-state.ts';
import { prepared } from './prepared.ts';
import type { Statements } from './statements.ts';
import type { StoredSaga } from './table.ts';

export interface Change extends Report {
  /** Decides to compensate, unless the saga is decided. */
  readonly isAborting?: boolean;
  /** The reason, if this change makes or restores that decision. */
  readonly reason?: string | undefined;
  /** The workflow that is writing: the saga's own, or its repair. */
  readonly runBy?: string;
}

export interface Changed extends RowState {
  readonly steps: readonly StepRecord[];
  readonly needsAttentionNow: boolean;
}

/** A resolve is stored, but it is not final while another run's call is in flight. The writer tries again. */
export class CallInFlight extends Error {
  constructor() {
    super('The resolve waits for a call that is in flight');
    this.name = 'CallInFlight';
  }
}

/** The steps as a run is to follow them. Once the saga has ended, no call is left to make or to wait for. */
export const stepsForRun = (
  { status, steps }: Pick<RowState, 'status' | 'steps'>,
  field: StateField,
): StepRecord[] =>
  (steps ?? []).map((step) =>
    withLatestActions(
      isFinal(status) && !isSettled(step, field) ? { ...step, [field]: 'done' } : step,
    ),
  );

/** Stands in for a row that a restore has lost. The facts in the other tables still count. */
const NO_ROW: RowState = {
  status: 'processing',
  decision: null,
  reason: null,
  steps: null,
  stepNotes: null,
};

export function createStepWriter(definition: StoredSaga, sql: Statements, calls: Calls) {
  const field = persistentFieldOf(definition);
  const isOptional = (name: string): boolean =>
    findStep({ steps: definition.steps ?? {} }, name)?.optional === true;
  return { lock, stepsWith, write };

  /** @param values the parameters of `insertRow`, to write the row again if it is lost. */
  async function lock(
    tx: pg.ClientBase,
    { tenant, id }: Ref,
    values?: unknown[],
  ): Promise<RowState | undefined> {
    const query = values ? prepared(sql.insertOrLock, values) : prepared(sql.lock, [tenant, id]);
    return (await tx.query<RowState>(query)).rows[0];
  }

  /** Stores a report's facts, and derives the steps. It leaves the row as it is. */
  async function stepsWith(
    tx: pg.ClientBase,
    ref: Ref,
    row: RowState | undefined,
    report: Report,
  ): Promise<readonly StepRecord[]> {
    const known = await calls.read(tx, ref);
    // A stored row may list actions that their table lacks.
    const listed = [row?.steps, report.recalled, report.steps].flatMap((one) =>
      actionsIn(one ?? []),
    );
    const reported = [...listed, ...(report.actions ?? [])];
    // Without the row's lock, two writers could both add an action. The reconciler adds it with the row.
    const missing = missingFrom(known, reported).map((one) => withTerms(one, report.actions));
    const added = row === undefined ? [] : missing;
    for (const action of added) await calls.addAction(tx, ref, action, true);

    const resolves = [...known.actions, ...reported].filter(({ action }) => action === 'resolve');
    const blocked = [...resolves.map(({ step }) => step), ...resolvedIn(report, field)];
    const { inDoubt = [] } = report;
    let isChanged = added.length > 0;
    for (const stored of known.actions) {
      const { terms } = withTerms(stored, report.actions);
      if (!terms || isDeepStrictEqual(terms, stored.terms)) continue;
      await calls.setTerms(tx, ref, stored, terms);
      isChanged = true;
    }
    for (const step of new Set([...blocked, ...inDoubt])) {
      const call = known.calls.find((one) => one.step === step);
      const blocks = blocked.includes(step) && call?.isBlocked !== true;
      const doubts = inDoubt.includes(step) && call?.isInDoubt !== true;
      if (blocks || doubts) await calls.flag(tx, ref, step, blocks, doubts);
      isChanged ||= blocks || doubts;
    }
    // Read after the block, which waits for a lease that is being taken and excludes all later ones.
    const facts = isChanged ? await calls.read(tx, ref) : known;
    // The run keeps the actions that could not be added, and its next write has them.
    const actions = row === undefined ? [...facts.actions, ...missing] : facts.actions;
    return deriveSteps(row ?? NO_ROW, report, facts.calls, actions, field);
  }

  /** `updated_at` moves only if the state does, because deadlines count from it. */
  async function write(
    tx: pg.ClientBase,
    ref: Ref,
    row: RowState | undefined,
    change: Change,
  ): Promise<Changed> {
    const before = row ?? NO_ROW;
    const steps = await stepsWith(tx, ref, row, change);
    // A compensation that has begun proves the decision, so a row from a backup gets it back. That of an optional step does not.
    const isAborting =
      change.isAborting === true ||
      steps.some(
        ({ name, compensationState }) => compensationState !== 'none' && !isOptional(name),
      );
    const { status, decision } = deriveStatus(before, steps, field, isAborting);
    const reason =
      before.reason ?? (decision === 'undo' ? (change.reason ?? definition.cancelReason) : null);
    const isBlank = before.steps === null && steps.every(isUntouched) && status === before.status;
    const isSame = isBlank || (status === before.status && isDeepStrictEqual(steps, before.steps));
    const runBy = isFinal(status) ? undefined : change.runBy;
    if (row !== undefined && (!isSame || runBy !== undefined)) {
      const state = [JSON.stringify(steps), status, decision, reason, runBy ?? null];
      await tx.query(prepared(sql.writeState, [ref.tenant, ref.id, ...state]));
    }
    const needsAttentionNow = status === 'needs_attention' && before.status !== status;
    return { ...before, steps, status, decision, reason, needsAttentionNow };
  }
}

const isUntouched = ({ state, compensationState }: StepRecord): boolean =>
  state === 'pending' && compensationState === 'none';

/** A history may have copies of an action without its terms. The signal has those that were first stored. */
function withTerms(
  action: OperatorAction,
  signalled: readonly OperatorAction[] = [],
): OperatorAction {
  const { terms } =
    signalled.find(
      (one) =>
        one.terms &&
        one.step === action.step &&
        one.nth === action.nth &&
        countOf(action, [one]) > 0,
    ) ?? {};
  return terms ? { ...action, terms } : action;
}

function missingFrom(
  { actions }: CallFacts,
  reported: readonly OperatorAction[],
): OperatorAction[] {
  const all: OperatorAction[] = [...actions];
  for (const action of reported) {
    const ofStep = all.filter(({ step }) => step === action.step);
    if (action.why !== NO_ACTION.why && countOf(action, ofStep) < action.nth) all.push(action);
  }
  return all.slice(actions.length).sort((a, b) => a.at.localeCompare(b.at));
}
