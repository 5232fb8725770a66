import { randomUUID } from 'node:crypto';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import type { WorkerOptions } from '@temporalio/worker';
import pLimit from 'p-limit';
import { reasonOf } from '../../util/reason-of.js';
import { limitsWith, planFor } from '../common/index.js';
import type { Limits, SagaDefinition, SagaStart, StepExecution } from '../common/index.js';
import { failurePoints, NO_FAILURE } from './failure-points.js';
import type { FailurePoint } from './failure-points.js';
import { judgeStep, judgeWorkflow } from './findings.js';
import type { Finding } from './findings.js';
import { runTrial } from './run-trial.js';
import { createTrial } from './trial.js';
import type { Trial } from './trial.js';
import { createKitWorker, registerSearchAttributes } from './worker.js';

export interface TestKitOptions<Input, Step extends string> extends Pick<
  WorkerOptions,
  'workflowsPath' | 'workflowBundle'
> {
  readonly saga: SagaDefinition<Input> & { readonly steps: Readonly<Record<Step, unknown>> };
  /** Your real activities, on a test database or a stand-in for each service. */
  readonly activities: object;
  /** Makes an input that succeeds. It runs once per failure point, so it may also seed data. */
  readonly input: (id: string) => Input | Promise<Input>;
  /**
   * For each step, a number that the step changes and its compensation changes back: a balance, a stock level or a
   * row count. The kit reads it before and after each saga, so nothing else may change it meanwhile.
   */
  readonly effects: Readonly<Record<NoInfer<Step>, (input: Input) => number | Promise<number>>>;
  /** Default: Temporal's time-skipping test server, which the SDK downloads. The kit does not close yours. */
  readonly environment?: TestWorkflowEnvironment;
  readonly limits?: Partial<Limits>;
  /** As you bind the saga. Default `regular`. */
  readonly stepExecution?: StepExecution;
}

export interface TestKit {
  /** Runs one failure point. Concurrent calls take turns. @throws SagaCheckError with the findings. */
  readonly check: (point: FailurePoint) => Promise<void>;
  /** Runs all failure points. @returns their findings, which are empty for a correct saga. */
  readonly findAll: () => Promise<readonly Finding[]>;
  readonly close: () => Promise<void>;
}

export class SagaCheckError extends Error {
  readonly findings: readonly Finding[];

  constructor(findings: readonly Finding[]) {
    super(findings.map(({ message }) => message).join('\n'));
    this.name = 'SagaCheckError';
    this.findings = findings;
  }
}

/** Short, because a server without time skipping waits for them if an activity keeps failing. */
const LIMITS = { stepDeadlineMs: 20_000, attentionAfterSeconds: 20 };

/**
 * Starts a worker that runs a saga through its failure points. It needs no Postgres of its own, and no test runner.
 *
 * @example
 * const kit = await createTestKit({
 *   saga: tripSaga,
 *   workflowsPath: fileURLToPath(new URL('workflows.js', import.meta.url)),
 *   activities: createActivities(pool),
 *   input: (id) => ({ id, hotel: 'Ritz' }),
 *   effects: { hotel: ({ id }) => countBookings(id) },
 * });
 * for (const point of failurePoints(tripSaga)) test(point.name, () => kit.check(point));
 * after(() => kit.close());
 */
export async function createTestKit<Input, Step extends string>(
  options: TestKitOptions<Input, Step>,
): Promise<TestKit> {
  const {
    saga,
    input: inputOf,
    effects,
    environment: given,
    limits,
    stepExecution = 'regular',
    ...workerOptions
  } = options;
  if (saga.isForwardOnly) throw new TypeError('The test kit cannot check a forward-only saga.');
  const steps = Object.keys(saga.steps) as Step[];
  const unmeasured = steps.find((step) => typeof effects[step] !== 'function');
  if (unmeasured !== undefined) throw new TypeError(`The test kit needs effects.${unmeasured}.`);
  const environment = given ?? (await timeSkippingEnvironment());
  const teardown = async (): Promise<void> => (given ? undefined : environment.teardown());
  const { client, nativeConnection: connection } = environment;
  const taskQueue = `saga-test-${randomUUID()}`;
  const trials = new Map<string, Trial>();
  const place = { connection, taskQueue, namespace: client.options.namespace };
  const worker = await registerSearchAttributes(saga, environment.connection, place.namespace)
    .then(() => createKitWorker(saga, { ...workerOptions, ...place }, trials))
    .catch((error: unknown) => teardown().then(() => Promise.reject(error as Error)));
  const running = worker.run();
  const inTurn = pLimit(1);
  /** By step, the change of its measure when nothing fails. */
  let units: Promise<readonly number[]> | undefined;

  return {
    check: async (point) => {
      const findings = await find(point);
      if (findings.length > 0) throw new SagaCheckError(findings);
    },
    findAll: async () => {
      const points = failurePoints(saga, await inputOf(randomUUID()));
      return (await Promise.all(points.map(find))).flat();
    },
    close: async () => {
      worker.shutdown();
      await running.finally(teardown);
    },
  };

  function find(point: FailurePoint): Promise<readonly Finding[]> {
    return inTurn(async () => {
      const unit = await (units ??= calibrate());
      const { changes, problems, ...evidence } = await measure(point);
      if (problems.length > 0) return problems;
      return steps.flatMap((step, index) => {
        const [change = 0, once = 0] = [changes[index], unit[index]];
        // A step that this input skips has no unit, and any change is one too many.
        if (once === 0)
          return judgeStep({ ...point, ends: 'cancelled' }, step, Math.abs(change), evidence);
        return judgeStep(point, step, Math.round((change / once) * 1e6) / 1e6, evidence);
      });
    });
  }

  async function calibrate(): Promise<readonly number[]> {
    const { changes, calls, problems } = await measure(NO_FAILURE);
    if (problems.length > 0) throw new SagaCheckError(problems);
    const blind = steps.find(
      (step, index) => changes[index] === 0 && calls.some((call) => call.step === step),
    );
    if (blind === undefined) return changes;
    throw new TypeError(`effects.${blind} must measure what the step does, but it did not change.`);
  }

  async function measure(point: FailurePoint) {
    const id = randomUUID();
    const input = await inputOf(id);
    const start: SagaStart<Input> = {
      inputVersion: 2,
      ...{ tenant: 'test', id, workflowId: `${saga.workflow}-${id}`, input },
      plan: planFor(saga, input),
      record: { tenant: 'test', scope: 'test', keyDigest: id, requestHash: id },
      limits: limitsWith({ ...LIMITS, ...limits }),
      isFirstStart: true,
      isCancelled: false,
      stepExecution,
    };
    const trial = createTrial(saga, start, point, environment);
    trials.set(id, trial);
    const before = await readEffects(input);
    const ending = await runTrial(client, taskQueue, saga, start, trial);
    const atEnd = await readEffects(input);
    await trial.settle();
    const after = await readEffects(input);
    const changes = after.map((value, index) => value - (before[index] ?? 0));
    const hasLateEffect = after.some((value, index) => value !== atEnd[index]);
    return {
      changes,
      hasLateEffect,
      calls: trial.calls,
      problems: judgeWorkflow(point, ending, trial),
    };
  }

  function readEffects(input: Input): Promise<number[]> {
    return Promise.all(
      steps.map(async (step) => {
        const value = await effects[step](input);
        if (Number.isFinite(value)) return value;
        throw new TypeError(`effects.${step} must return a number, not ${JSON.stringify(value)}.`);
      }),
    );
  }
}

async function timeSkippingEnvironment(): Promise<TestWorkflowEnvironment> {
  try {
    return await TestWorkflowEnvironment.createTimeSkipping();
  } catch (cause) {
    const advice =
      'To use a running server, pass `environment: await TestWorkflowEnvironment.createFromExistingServer({ address })`.';
    throw new Error(`Temporal's test server did not start: ${reasonOf(cause)}\n${advice}`, {
      cause,
    });
  }
}
