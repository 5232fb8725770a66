import { randomUUID } from 'node:crypto';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import type { WorkerOptions } from '@temporalio/worker';
import pLimit from 'p-limit';
import { reasonOf } from '../../util/reason-of.ts';
import type { Limits, SagaDefinition, StepExecution } from '../common/index.ts';
import { judgeBystander } from './bystander.ts';
import { failurePoints, NO_FAILURE } from './failure-points.ts';
import type { FailurePoint } from './failure-points.ts';
import { innerCallId } from './faulty-call.ts';
import type { Finding } from './findings.ts';
import { findingsOf, measure, requireMeasures } from './measure.ts';
import type { Measured } from './measure.ts';
import { createKitWorker, registerSearchAttributes } from './worker.ts';
import type { Started } from './worker.ts';

type Measure<Input> = (input: Input) => number | Promise<number>;

export interface TestKitOptions<Input, Step extends string> extends Pick<
  WorkerOptions,
  'workflowsPath' | 'workflowBundle' | 'interceptors'
> {
  readonly saga: SagaDefinition<Input> & { readonly steps: Readonly<Record<Step, unknown>> };
  /** Your real activities, on a test database or a stand-in for each service. */
  readonly activities: object;
  /** Makes an input that succeeds. It runs once per failure point, so it may also seed data. */
  readonly input: (id: string) => Input | Promise<Input>;
  /**
   * For each step, a number that the step changes and its compensation changes back: a balance, a stock level or a
   * row count. The kit reads it before and after each saga, so nothing else may change it meanwhile.
   * It also reads it for an earlier, confirmed saga, whose effects no compensation may change.
   * The steps in `afterCommit` need one too. A step with `compensate: false` needs none, but give it one if it calls
   * a service that could store something: the kit fails if that effect outlasts a cancelled saga.
   */
  readonly effects: Readonly<Partial<Record<NoInfer<Step>, Measure<NoInfer<Input>>>>> &
    Readonly<Record<string, Measure<NoInfer<Input>>>>;
  /** Makes the outside event of a step with `wait` happen, such as an approval. The kit then wakes the workflow. */
  readonly events?: Readonly<
    Partial<Record<NoInfer<Step>, (input: NoInfer<Input>, item: string) => unknown>>
  >;
  /** Default: Temporal's time-skipping test server, which the SDK downloads. The kit does not close yours. */
  readonly environment?: TestWorkflowEnvironment;
  readonly limits?: Partial<Limits>;
  /** The mode with which you bind the saga. Default `regular`. */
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

/** The faults that are also injected inside an activity, by what it calls. */
const INNER_FAULTS = {
  remote: ['lost request', 'lost response', 'late arrival', 'late duplicate'],
  transaction: ['lost response', 'late duplicate'],
};

/**
 * Starts a worker that runs a saga through its failure points. It needs no Postgres of its own, and no test runner.
 *
 * @example
 * const kit = await createTestKit({
 *   saga: tripSaga,
 *   workflowsPath: `${import.meta.dirname}/workflows.ts`,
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
    input,
    effects,
    events,
    environment: given,
    limits,
    stepExecution,
    ...workerOptions
  } = options;
  requireMeasures(saga, effects);
  const environment = given ?? (await timeSkippingEnvironment());
  const teardown = async (): Promise<void> => (given ? undefined : environment.teardown());
  const { client, nativeConnection: connection } = environment;
  const taskQueue = `saga-test-${randomUUID()}`;
  const started = new Map<string, Started>();
  const place = { connection, taskQueue, namespace: client.options.namespace };
  const worker = await registerSearchAttributes(saga, environment.connection, place.namespace)
    .then(() => createKitWorker(saga, { ...workerOptions, ...place }, started))
    .catch((error: unknown) => teardown().then(() => Promise.reject(error as Error)));
  const running = worker.run();
  const inTurn = pLimit(1);
  const rig = {
    saga,
    input,
    effects,
    events,
    limits,
    stepExecution,
    environment,
    taskQueue,
    started,
  };
  /** What happens when nothing fails. */
  let calibrated: Promise<Measured> | undefined;
  /** A confirmed saga whose effects still stand. */
  let bystander: Measured | undefined;

  return {
    check: async (point) => {
      const findings = await find(point);
      if (findings.length > 0) throw new SagaCheckError(findings);
    },
    findAll: async () => {
      const points = failurePoints(saga, await input(randomUUID()));
      return (await Promise.all(points.map(find))).flat();
    },
    close: async () => {
      worker.shutdown();
      await running.finally(teardown);
    },
  };

  function find(point: FailurePoint): Promise<readonly Finding[]> {
    return inTurn(async () => {
      const normal = await (calibrated ??= calibrate());
      const findings = await judge(point, normal);
      const inside = normal.trial.innerCalls.get(innerCallId(point.at, point.step));
      const goesInside = inside !== undefined && INNER_FAULTS[inside].includes(point.fault ?? '');
      if (findings.length > 0 || !goesInside) return findings;
      return judge(point, normal, inside);
    });
  }

  async function judge(
    point: FailurePoint,
    normal: Measured,
    inside?: keyof typeof INNER_FAULTS,
  ): Promise<readonly Finding[]> {
    bystander ??= await measure(rig, NO_FAILURE, false);
    const measured = await measure(rig, point, inside !== undefined, bystander);
    const damage = judgeBystander(measured, normal);
    if (damage.length > 0) bystander = undefined;
    return [...findingsOf(measured, normal, inside), ...damage];
  }

  async function calibrate(): Promise<Measured> {
    const normal = await measure(rig, NO_FAILURE, false);
    if (normal.problems.length > 0) throw new SagaCheckError(normal.problems);
    const { calls, innerCalls } = normal.trial;
    const blind = calls.find(
      ({ step }) => !saga.steps[step]?.hasNoEffect && normal.changes.get(step) === 0,
    )?.step;
    if (blind !== undefined) {
      throw new TypeError(
        `effects.${blind} must measure what the step does, but it did not change.`,
      );
    }
    // No compensation has run, and that of a remoteStep calls the party too.
    for (const { step } of calls) {
      if (innerCalls.get(innerCallId('step', step)) === 'remote')
        innerCalls.set(innerCallId('compensation', step), 'remote');
    }
    bystander = normal;
    return normal;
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
