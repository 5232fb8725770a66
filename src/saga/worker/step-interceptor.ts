import { activityInfo, cancellationSignal, log } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import {
  isPending,
  isSettled,
  persistentFieldOf,
  RESTORED_AFTER_MS,
  ROW_CHECK_MS,
  SAGA_FAILURES,
  stepOf,
  within,
} from '../common/index.js';
import type {
  RejectionDetails,
  SagaDefinition,
  SagaRef,
  StepAttempt,
  StepContext,
  StepRecord,
  StepResult,
} from '../common/index.js';
import type { SagaRow } from '../postgres/index.js';
import { noteOfError, noteOfResult, noteOfStart } from './attempt-notes.js';
import { runAttempt } from './attempt.js';
import { isReset } from './store-activities.js';

export interface AttemptReport extends Pick<
  StepContext,
  'saga' | 'tenant' | 'id' | 'step' | 'direction'
> {
  readonly seconds: number;
  readonly result?: unknown;
  readonly error?: unknown;
}

export type AttemptListener = (report: AttemptReport) => void;

type Row = (Pick<SagaRow, 'decision' | 'steps'> & Partial<SagaRow>) | undefined;

/** A saga's definition, and the way to its rows. */
interface SagaRows {
  readonly definition: SagaDefinition;
  readonly options: { readonly store: { read(tenant: string, id: string): Promise<Row> } };
  readonly readAfterReset: (saga: SagaRef) => Promise<Row>;
}

/** Wraps each step and compensation in the row check, heartbeats and the step timeout. Other activities pass through. */
export function stepInterceptor(
  sagaNamed: (name: string) => SagaRows,
  onAttempt?: AttemptListener,
  onNote?: (context: StepContext, note: Partial<StepRecord>) => void,
): ActivityInterceptorsFactory {
  return () => ({
    inbound: {
      async execute(input, next) {
        const { sagaStep: context, ...argument } = Object(input.args[0]) as {
          sagaStep?: StepContext;
        };
        if (context === undefined) return next(input);
        const note = (fields: Partial<StepRecord> | undefined): void =>
          fields && onNote?.(context, fields);
        const call = (attempt: StepAttempt): Promise<unknown> => {
          note(noteOfStart(context));
          return next({ ...input, args: [argument, attempt] });
        };
        const begunMs = performance.now();
        const report = (end: object): void =>
          onAttempt?.({ ...context, seconds: (performance.now() - begunMs) / 1_000, ...end });
        try {
          const saga = sagaNamed(context.saga);
          const result = await runStep(saga, context, call);
          note(noteOfResult(context, saga.definition, result));
          report({ result: result.result });
          return result;
        } catch (error) {
          note(noteOfError(context, error));
          report({ error });
          throw error;
        }
      },
    },
  });
}

function runStep(
  saga: SagaRows,
  context: StepContext,
  call: (attempt: StepAttempt) => Promise<unknown>,
): Promise<StepResult> {
  const { step, direction } = context;
  const { attempt, scheduledTimestampMs } = activityInfo();
  const attempts = attempt + (context.earlierAttempts ?? 0);
  const isFirstRun = context.isFirstStart && !isReset(context);

  return runAttempt(context, async (begin) => {
    const row = await readRow();
    if (direction === 'forward' && !context.isForwardOnly) rejectIfDecided(row);
    if (context.isCancelled !== undefined && (context.isCancelled || row?.cancelRequestedAt)) {
      throw expected(SAGA_FAILURES.stepVoided, 'Not called: the saga was cancelled');
    }
    const field = persistentFieldOf(context);
    const before = row?.steps?.find((one) => one.name === step && isSettled(one, field));
    if (before !== undefined) {
      const { interventions, details } = before;
      log.info(
        `${direction === 'forward' ? 'step' : direction} skipped (${before[field]} before)`,
        { step },
      );
      return {
        attempts: 0,
        before: {
          [field]: before[field],
          ...(interventions && { interventions }),
          ...(details && { details }),
        },
      };
    }
    // An operator may have cancelled the activity during the read, in order to settle it by other means.
    cancellationSignal().throwIfAborted();
    try {
      const result = await call(begin());
      if (!isPending(result) || context.canWait) return { attempts, result };
      throw new Error('The result is pending, and this call cannot wait');
    } catch (error) {
      throw direction === 'forward' ? markRejection(error) : error;
    }
  });

  /** The first run knows all that the row knows, unless Temporal was restored. So it does not depend on Postgres. */
  function readRow(): Promise<Row> {
    if (isReset(context)) return saga.readAfterReset(context);
    const reading = saga.options.store.read(context.tenant, context.id);
    return isFirstRun ? within(ROW_CHECK_MS, reading).catch(() => undefined) : reading;
  }

  /** Makes a declared rejection final, and says whether the step can go without compensation. */
  function markRejection(error: unknown): unknown {
    if (!(error instanceof ApplicationFailure)) return error;
    const { type, message, details } = error;
    if (!type || stepOf(saga.definition, step).rejections?.[type] === undefined) return error;
    const isFresh = Date.now() - scheduledTimestampMs < RESTORED_AFTER_MS;
    const rejection: RejectionDetails = { calledOnce: isFirstRun && isFresh && attempts === 1 };
    return expected(type, message, [rejection, ...(details ?? [])]);
  }
}

/** A decided saga makes no forward call. The service may have forgotten the key, and a resolve leaves no tombstone. */
function rejectIfDecided(row: Row): void {
  if (row?.decision === 'keep') {
    throw expected(SAGA_FAILURES.sagaCommitted, 'Not called: an earlier run has committed');
  }
  if (row?.decision === 'undo') {
    throw expected(SAGA_FAILURES.stepVoided, 'Not called: an earlier run has aborted');
  }
}

/** A final failure that raises no error metric and no warning. */
const expected = (type: string, message: string, details: unknown[] = []): ApplicationFailure =>
  ApplicationFailure.create({ type, message, details, nonRetryable: true, category: 'BENIGN' });
