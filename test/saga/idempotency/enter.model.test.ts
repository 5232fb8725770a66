import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { StartResult } from '../../../src/saga/client/start/idempotent-start.ts';
import { createStartAttempt } from '../../../src/saga/client/start/idempotent-start.ts';
import type { Memo } from '../../../src/saga/client/temporal/runs.ts';
import type { KeyedRequest } from '../../../src/saga/postgres/records.ts';
import { Crashed, StartWorld } from './start-world.ts';
import type { Step } from './start-world.ts';

/** Each run has up to six requests. The two faulty implementations below fail within the first ten runs. */
const RUNS = 1_000;

const KEYS = ['key-1', 'key-2'] as const;
const BODIES = ['body-1', 'body-2'] as const;

/** A request, the step after which its process dies, and what happens to its record meanwhile. */
interface Event {
  readonly key: (typeof KEYS)[number];
  readonly body: (typeof BODIES)[number];
  readonly diesAfter: number | undefined;
  readonly isRowLost: boolean;
  /** Whether the reconciler starts the workflow of the record. */
  readonly isReconciled: boolean;
}

/** An implementation of the idempotent start. */
type Starter = (world: StartWorld, step: Step, keyed: KeyedRequest) => Promise<StartResult>;

const ours: Starter = (world, step, keyed) =>
  createStartAttempt(world.records(step), world.client(step))(keyed, world.operation(step, keyed));

/** Faulty: returns 409 for every unfinished record, so one crash blocks the key permanently. */
const rejectsUnfinished: Starter = async (world, step, keyed) => {
  const record = await world.records(step).take(keyed, world.mintId(), NONE, IS_FREE);
  if (record.kind === 'completed' || record.kind === 'other-body') return record;
  if (record.kind === 'unfinished') return { kind: 'running', resourceId: record.resourceId };
  await step('start', () => world.start(keyed.workflowId, memoOf(keyed, record.resourceId)));
  return { kind: 'started', runId: '', resourceId: record.resourceId };
};

/** Faulty: reads before it inserts, and names the workflow after the resource. Two concurrent reads both find nothing. */
const selectsThenInserts: Starter = async (world, step, keyed) => {
  const found = await world.records(step).find(keyed);
  if (found?.kind === 'completed' || found?.kind === 'other-body') return found;
  const resourceId = found?.resourceId ?? world.mintId();
  if (found === undefined) {
    await step('insert', () =>
      world.rows.set(keyed.keyDigest, {
        requestHash: keyed.requestHash,
        resourceId,
        response: undefined,
      }),
    );
  }
  await step('start', () => {
    if (!world.workflows.has(resourceId)) world.start(resourceId, memoOf(keyed, resourceId));
  });
  return { kind: 'started', runId: '', resourceId };
};

const IS_FREE = () => Promise.resolve(true);

const NONE = {
  insert: () => ({ sql: () => '', values: [] }),
  deleteOthers: () => ({ sql: () => '', values: [] }),
};

describe('the idempotent start under all interleavings and crashes', () => {
  it('creates one resource and one response per key, and never blocks a key', async () => {
    await fc.assert(holds(ours, { isAlone: false }), { numRuns: RUNS });
  });

  it('would block a key if it rejected every repeat of an unfinished request', async () => {
    await assertFails(rejectsUnfinished);
  });

  it('would create two resources for a key if it read before inserting', async () => {
    await assertFails(selectsThenInserts);
  });
});

async function assertFails(starter: Starter): Promise<void> {
  await assert.rejects(
    fc.assert(holds(starter, { isAlone: true }), { numRuns: RUNS, endOnFailure: true }),
    /Property failed after/,
  );
}

/** @param isAlone whether only requests touch the records, without a restore or a reconciler. */
function holds(starter: Starter, { isAlone }: { readonly isAlone: boolean }) {
  const event: fc.Arbitrary<Event> = fc.record({
    key: fc.constantFrom(...KEYS),
    body: fc.constantFrom(...BODIES),
    diesAfter: fc.option(fc.nat({ max: 12 }), { nil: undefined, freq: 2 }),
    isRowLost: isAlone ? fc.constant(false) : fc.boolean(),
    isReconciled: isAlone ? fc.constant(false) : fc.boolean(),
  });
  return fc.property(
    fc.array(event, { minLength: 1, maxLength: 6 }),
    fc.scheduler(),
    async (events, scheduler) => {
      const world = new StartWorld((workflowId) => void run(workflowId));
      /** Models a worker. It stores the outcome, and the workflow closes later. */
      const run = async (workflowId: string): Promise<void> => {
        const workflow = world.workflows.get(workflowId)!;
        await scheduler.schedule(Promise.resolve(), 'workflow saves');
        world.saveOutcome(workflow.memo);
        await scheduler.schedule(Promise.resolve(), 'workflow closes');
        workflow.closed = true;
      };
      const responses: {
        readonly event: Pick<Event, 'key' | 'body'>;
        readonly result: StartResult;
      }[] = [];
      const request = async (what: Event): Promise<void> => {
        if (what.isRowLost) {
          await scheduler.schedule(Promise.resolve(), 'row lost');
          world.loseRow(digestOf(what.key));
        }
        try {
          const step = stepsOf(scheduler, what.diesAfter);
          responses.push({ event: what, result: await starter(world, step, requestOf(what)) });
        } catch (error) {
          if (!(error instanceof Crashed)) throw error;
        }
      };

      /** The reconciler starts the workflow of a record that has none. */
      const reconcile = async (what: Event): Promise<void> => {
        await scheduler.schedule(Promise.resolve(), 'reconciler looks');
        const { workflowId, ...keyed } = requestOf(what);
        const row = world.rows.get(keyed.keyDigest);
        if (row === undefined || row.response !== undefined || world.workflows.has(workflowId))
          return;
        const { requestHash, resourceId } = row;
        world.start(workflowId, memoOf({ ...keyed, workflowId, requestHash }, resourceId));
      };

      const reconciled = events.filter(({ isReconciled }) => isReconciled);
      const requests = Promise.all([...events.map(request), ...reconciled.map(reconcile)]);
      await scheduler.waitFor(requests);

      // Every client repeats its request. By the third round the workflow has ended.
      const faultless = { diesAfter: undefined, isRowLost: false, isReconciled: false };
      for (let round = 1; round <= 3; round += 1) {
        for (const { key, body } of events) {
          await scheduler.waitFor(request({ key, body, ...faultless }));
        }
        await scheduler.waitIdle();
      }
      check(world, events, responses);
    },
  );
}

/** Checks the invariants. */
function check(
  world: StartWorld,
  events: readonly Event[],
  responses: readonly {
    readonly event: Pick<Event, 'key' | 'body'>;
    readonly result: StartResult;
  }[],
): void {
  for (const key of new Set(events.map((event) => event.key))) {
    assert.equal(world.startsOf.get(digestOf(key)), 1, 'one workflow per key');
    const { memo } = [...world.workflows.values()].find(
      (one) => one.memo.keyDigest === digestOf(key),
    )!;
    const wanted = `${memo.resourceId} of ${memo.requestHash}`;
    const ofKey = responses.filter(({ event }) => event.key === key);
    const first = ofKey.filter(
      ({ result }) => result.kind === 'started' && result.runId !== undefined,
    );
    assert.ok(first.length <= 1, 'one first response per key');
    const sent = events.filter((event) => event.key === key);
    if (sent.length === 1 && sent[0]?.diesAfter === undefined) {
      assert.equal(first[0], ofKey[0], 'the only request of a key counts as the first');
    }
    for (const { event, result } of ofKey) {
      if (result.kind === 'completed')
        assert.equal(result.response.body, wanted, 'one response per key');
      if (result.kind === 'started' || result.kind === 'running') {
        assert.equal(result.resourceId, memo.resourceId, 'one resource per key');
      }
      if (result.kind !== 'other-body')
        assert.equal(memo.requestHash, event.body, 'one body per key');
    }
    const last = ofKey.filter(({ event }) => event.body === memo.requestHash).at(-1);
    assert.equal(last?.result.kind, 'completed', 'never stuck');
  }
}

/** Each step of a process is scheduled twice: before it takes effect, and before its response arrives. */
function stepsOf(scheduler: fc.Scheduler, diesAfter: number | undefined): Step {
  let steps = 0;
  const turn = async (label: string): Promise<void> => {
    await scheduler.schedule(Promise.resolve(), label);
    if (steps === diesAfter) throw new Crashed();
    steps += 1;
  };
  return async (what, act) => {
    await turn(what);
    // A rejection is scheduled like any other response.
    const [settled] = await Promise.allSettled([Promise.resolve().then(act)]);
    await turn(`reply to ${what}`);
    if (settled.status === 'rejected') throw settled.reason;
    return settled.value;
  };
}

const digestOf = (key: string): string => `digest of ${key}`;

const requestOf = ({ key, body }: Pick<Event, 'key' | 'body'>): KeyedRequest => ({
  tenant: 'tenant',
  scope: 'POST:/things',
  key,
  keyDigest: digestOf(key),
  requestHash: body,
  workflowId: `thing-${key}`,
});

function memoOf({ tenant, scope, keyDigest, requestHash }: KeyedRequest, resourceId: string): Memo {
  return { tenant, scope, keyDigest, requestHash, resourceId };
}
