/** Runs the real pacing against a service, on a fake clock. Temporal's queue and the workflow's start-overs are modelled. */
import { setMaxListeners } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { install } from '@sinonjs/fake-timers';
import type { Clock } from '@sinonjs/fake-timers';
import { asyncLocalStorage } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { createRandom } from '../support/random.ts';
import { createOverflowQueues } from '../../src/pacing/overflow-queues.ts';
import { callAtPace } from '../../src/pacing/paced-call.ts';
import { subjectsOf } from '../../src/pacing/limit-scope.ts';
import type { Body } from '../../src/platform/downstream/response.ts';
import type { Overflow } from '../../src/saga/internal/index.ts';

const POLLS = 3;
const STEP_TIMEOUT_MS = 10_000;
const RETRY_AFTER_MS = 1_000;
const STALLED_DEADLINES = { least: 2.4, most: 2.7 };

/** Resolves to false for a 429. */
export type Serve = (key: string) => boolean | Promise<boolean>;

export interface Scenario {
  /** Called on the fake clock, which starts at 0. */
  readonly service: () => Serve;
  readonly steps: readonly Step[];
  readonly isPayment?: boolean;
  readonly workers?: number;
  readonly deadlineMs?: number;
  readonly seed?: string;
}

export interface Step {
  readonly key: string;
  readonly atMs: number;
  readonly tenant?: string;
  readonly body?: Body;
  readonly isCompensation?: boolean;
}

export interface EndedStep extends Step {
  readonly isDone: boolean;
  readonly elapsedMs: number;
  /** How many calls the service got for this step. */
  readonly calls: number;
}

export const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export const arrivals = (name: string, count: number, perSecond: number, fromMs = 0): Step[] =>
  Array.from({ length: count }, (_, n) => ({
    key: `${name} ${n}`,
    atMs: fromMs + (n * 1_000) / perSecond,
  }));

export async function simulate(scenario: Scenario) {
  const clock = install({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  syncBuiltinESMExports();
  // Each 429 is a failure, whose stack would take most of the time.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    const [result] = await Promise.all([run(scenario), runTimers(clock)]);
    return result;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
    clock.uninstall();
    syncBuiltinESMExports();
  }
}

/** Does what `runAllAsync` does, without its real millisecond for each timer. */
async function runTimers(clock: Clock) {
  while (clock.countTimers() > 0) {
    clock.next();
    await new Promise(setImmediate);
  }
}

async function run(scenario: Scenario) {
  const { isPayment = false, deadlineMs = 300_000 } = scenario;
  const random = createRandom(scenario.seed ?? '1', 'pacing');
  const hop = () => sleep(random.between(5, 40));
  const serve = scenario.service();
  const { signal } = new AbortController();
  setMaxListeners(0, signal);
  const workers = Array.from({ length: scenario.workers ?? 1 }, () =>
    createOverflowQueues('orders').add(
      'service',
      { url: '', token: '' },
      { pacesFirstCall: isPayment },
    ),
  );
  type Worker = (typeof workers)[number];
  const queue = createTaskQueue<Worker>();
  const retried = new Set<string>();
  const stepsByKey = new Map(scenario.steps.map((step) => [step.key, step]));
  const calls = new Map<string, number>();
  let rejections = 0;

  for (let n = 0; n < POLLS; n += 1) for (const worker of workers) void poll(worker);
  const steps = await Promise.all(
    scenario.steps.map(async (step): Promise<EndedStep> => {
      await sleep(step.atMs);
      return {
        ...step,
        isDone: await (step.isCompensation ? compensate : runStep)(step),
        elapsedMs: performance.now() - step.atMs,
        calls: calls.get(step.key) ?? 0,
      };
    }),
  );
  return { steps, rejections, retriedSteps: retried.size, seconds: performance.now() / 1_000 };

  async function poll(worker: Worker) {
    for (;;) {
      await worker.limit.throttle.takePollTurn(signal);
      await queue.poll(worker);
    }
  }

  async function runStep({ key, atMs }: Step) {
    let failure = await runInMainQueue(key);
    while (failure !== undefined) {
      const { taskQueue, delayMs, ...reported } = failure.details![0] as Overflow;
      const stalledMs = Math.min(reported.stalledMs, performance.now() - atMs);
      if (stalledMs >= STALLED_DEADLINES.least * deadlineMs) return false;
      await sleep(delayMs);
      const leftMs = STALLED_DEADLINES.most * deadlineMs - stalledMs - delayMs;
      failure = await runInQueue(taskQueue, key, Math.min(deadlineMs, leftMs));
    }
    return true;
  }

  async function compensate({ key }: Step) {
    for (let backoffMs = 1_000; await attempt(workers[0]!, 'orders', key, true); backoffMs *= 2)
      await sleep(backoffMs);
    return true;
  }

  function runInMainQueue(key: string) {
    return attempt(workers[random.between(0, workers.length - 1)]!, 'orders', key);
  }

  async function runInQueue(taskQueue: string, key: string, timeoutMs: number) {
    const endMs = performance.now() + timeoutMs;
    while (performance.now() < endMs) {
      const worker = await queue.schedule(endMs - performance.now());
      if (worker === undefined) break;
      const failure = await attempt(worker, taskQueue, key);
      if (failure === undefined || failure.nonRetryable) return failure;
      retried.add(key);
      await sleep(RETRY_AFTER_MS);
    }
    return runInMainQueue(key);
  }

  /** @returns the activity's failure, if it has one. */
  async function attempt(worker: Worker, taskQueue: string, key: string, isCompensation = false) {
    await hop();
    const canOverflow = taskQueue === 'orders' && !isCompensation;
    const { tenant = 'shop', body = {}, atMs } = stepsByKey.get(key)!;
    const info = { taskQueue, attempt: 1, scheduleToCloseTimeoutMs: deadlineMs };
    const context = {
      signal,
      canOverflow,
      waitedMs: performance.now() - atMs,
      timeoutMs: STEP_TIMEOUT_MS,
      retryDelayMs: () => undefined,
    };
    const send = async () => {
      await hop();
      calls.set(key, (calls.get(key) ?? 0) + 1);
      const isServed = await serve(key);
      if (!isServed) rejections += 1;
      return { status: isServed ? 201 : 429, retryAfterMs: RETRY_AFTER_MS } as never;
    };
    try {
      await asyncLocalStorage.run({ info } as never, () =>
        callAtPace(worker, context, {
          key,
          subjects: subjectsOf(tenant, body),
          label: key,
          isCompensation,
          send,
        }),
      );
      return undefined;
    } catch (error) {
      if (error instanceof ApplicationFailure) return error;
      throw error;
    }
  }
}

/** Matches tasks with polls, oldest first. */
function createTaskQueue<Worker>() {
  const tasks = new Set<(worker: Worker) => void>();
  const polls: (() => Worker)[] = [];
  const match = () => {
    const [task] = tasks;
    if (task !== undefined && polls.length > 0) task(polls.shift()!());
  };
  return {
    poll: (worker: Worker) =>
      new Promise<void>((resolve) => {
        polls.push(() => (resolve(), worker));
        match();
      }),
    /** @returns the worker that takes the task, or undefined after the timeout. */
    schedule: (timeoutMs: number) =>
      new Promise<Worker | undefined>((resolve) => {
        const timer = setTimeout(() => end(), timeoutMs);
        function end(worker?: Worker) {
          clearTimeout(timer);
          tasks.delete(end);
          resolve(worker);
        }
        tasks.add(end);
        match();
      }),
  };
}
