import assert from 'node:assert/strict';
import type { Client } from '@temporalio/client';
import {
  CancelledFailure,
  defaultDataConverter,
  defaultPayloadConverter,
  mapToPayloads,
  ValueError,
} from '@temporalio/common';
import { msToTs } from '@temporalio/common/time';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { bindSaga } from '../../src/saga/client/index.ts';
import type { BoundSaga, SagaOptions } from '../../src/saga/client/index.ts';
import { Overloaded } from '../../src/saga/postgres/index.ts';
import { createMaintenance } from '../../src/saga/worker/maintenance-activities.ts';
import { orderSaga } from '../../src/workflows/order-saga.ts';
import { anInput, anOrder, LIMITS, memoOf } from '../support/orders.ts';

const SECOND_MS = 1_000;

const SILENT = { logger: new DefaultLogger('ERROR', () => undefined) };

describe('rows that Postgres has lost', () => {
  it('are all restored eventually, even if the first round is interrupted', async () => {
    // More than a first round must look at.
    const orders = ordersEvery(SECOND_MS, 12_000);
    let saves = 0;
    const beforeSave = (): void => {
      saves += 1;
      if (saves === 700) throw new Overloaded('Postgres');
    };
    const { rows, round } = database(orders, { beforeSave });

    await assert.rejects(round());
    assert.ok(rows.size < orders.length);
    await round();

    assert.equal(rows.size, orders.length);
  });

  it('are restored even if one memo cannot be decoded', async () => {
    const orders = ordersEvery(SECOND_MS, 100);
    const { rows, round } = database(orders, { undecodable: orders[50]!.input.id });

    assert.deepEqual([await round(), rows.size], [{ restored: 99, failed: 1 }, 99]);
  });

  it('are found among the orders placed after the restore', async () => {
    const orders = ordersEvery(SECOND_MS, 9_000);
    const { rows, round, restoreBackup } = database(orders);
    await round();
    restoreBackup({ atMs: orders[8_000]?.closedMs ?? NaN });
    // Orders kept arriving before this round, for longer than a first round looks back.
    for (const { input } of orders.slice(0, 7_000)) rows.add(input.id);

    await round();

    assert.equal(rows.size, orders.length);
  });

  for (const [name, reorder] of Object.entries({
    'oldest first': (orders: readonly ClosedOrder[]) => orders.toReversed(),
    'by id': (orders: readonly ClosedOrder[]) =>
      orders.toSorted((a, b) => a.input.id.localeCompare(b.input.id)),
  })) {
    it(`are found if visibility lists workflows ${name}`, async () => {
      const orders = ordersEvery(SECOND_MS, 9_000);
      const { rows, round, restoreBackup } = database(reorder(orders));
      for (const { input } of orders) rows.add(input.id);
      restoreBackup({ atMs: orders[5]?.closedMs ?? NaN });

      assert.deepEqual(await round(), { restored: 5 });
    });
  }

  it('are found although the last comparison has a time in the future', async () => {
    const orders = ordersEvery(100, 3_000);
    const { rows, round, restoreBackup } = database(orders);
    for (const { input } of orders.slice(0, 2_000)) rows.add(input.id);
    restoreBackup({ atMs: Date.now() + 3_600 * SECOND_MS });

    assert.deepEqual(await round(), { restored: 1_000 });
  });

  it('are looked for among new orders only, however many there were in the last minutes', async () => {
    const orders = ordersEvery(10, 10_000);
    const { rows, round, compared } = database(orders);
    for (const { input } of orders) rows.add(input.id);
    await round();
    const before = compared();

    await round();

    assert.equal(before, orders.length);
    // The last minute's orders, and a sample of the rest.
    assert.equal(compared() - before, 6_001 + 500);
  });
});

describe('the purge', () => {
  it('continues until no expired record is left', async () => {
    const batches = [1_000, 1_000, 3];
    const { purge } = maintenanceWith({ records: { purge: () => batches.shift() ?? 0 } });

    assert.equal(await new MockActivityEnvironment().run(purge), 2_003);
  });
});

describe('a maintenance run that Temporal has timed out', () => {
  let temporal: MockActivityEnvironment;
  /** Batches or orders handled so far. The run times out during the third. */
  let done: number;
  const work = (): void => {
    done += 1;
    if (done === 3) temporal.cancel('TIMED_OUT');
  };

  beforeEach(() => {
    temporal = new MockActivityEnvironment({}, SILENT);
    done = 0;
  });

  it('purges no further batch', async () => {
    const purge = () => {
      work();
      return done < 100 ? 1_000 : 0;
    };

    await assert.rejects(
      temporal.run(maintenanceWith({ records: { purge } }).purge),
      CancelledFailure,
    );

    assert.equal(done, 3);
  });

  it('checks no further open order', async () => {
    const untouched = Array.from({ length: 100 }, () => anInput());
    const recover = () => {
      work();
      return 'running';
    };
    const { reconcile } = maintenanceWith({ takeUntouched: () => untouched }, { recover });

    await assert.rejects(temporal.run(reconcile), CancelledFailure);

    assert.equal(done, 3);
  });

  it('restores only the batch in flight', async () => {
    const { round } = database(ordersEvery(SECOND_MS, 100), { beforeSave: work });

    await assert.rejects(round(temporal), CancelledFailure);

    assert.equal(done, 20);
  });
});

/** The maintenance of a saga that has only these methods. */
function maintenanceWith(store: object, saga: object = {}) {
  return createMaintenance(
    [{ definition: orderSaga, options: { store }, ...saga } as unknown as BoundSaga],
    {},
  );
}

interface ClosedOrder {
  readonly input: ReturnType<typeof anInput>;
  readonly closedMs: number;
}

interface Faults {
  /** The ID of an order whose payloads cannot be decoded. */
  readonly undecodable?: string;
  readonly beforeSave?: () => void;
}

/** Completed orders, the newest first. */
function ordersEvery(milliseconds: number, count: number): readonly ClosedOrder[] {
  const now = Date.now();
  return Array.from({ length: count }, (_, index) => ({
    input: anInput(anOrder()),
    closedMs: now - index * milliseconds,
  }));
}

/** A database that has no row of these orders yet, and the reconciler's rounds over it. */
function database(orders: readonly ClosedOrder[], { undecodable = '', beforeSave }: Faults = {}) {
  const rows = new Set<string>();
  let comparedUntil: Date | undefined;
  let compared = 0;
  const openOrders = {
    takeUntouched: () => Promise.resolve([]),
    comparedUntil: () => Promise.resolve(comparedUntil),
    setComparedUntil: (_taskQueue: string, until: Date) => {
      comparedUntil = until;
      return Promise.resolve();
    },
    withoutRow: (workflowIds: readonly string[]) => Promise.resolve(workflowIds),
    missing: (asked: readonly { readonly id: string }[]) => {
      compared += asked.length;
      return Promise.resolve(new Set(asked.map(({ id }) => id).filter((id) => !rows.has(id))));
    },
  };
  const saveOutcome = async ({ id }: { readonly id: string }) => {
    await Promise.resolve();
    beforeSave?.();
    rows.add(id);
  };
  const store = { ...openOrders, saveOutcome, read: () => Promise.resolve(undefined) };
  const options = {
    client: temporalWith(orders, undecodable),
    store,
    taskQueue: 'orders',
    limits: LIMITS,
    response: () => ({}),
  };
  const saga = bindSaga<unknown>(orderSaga, options as unknown as SagaOptions<unknown>);
  const { reconcile } = createMaintenance([saga], {});
  return {
    rows,
    compared: () => compared,
    round: (temporal = new MockActivityEnvironment({}, SILENT)) => temporal.run(reconcile),
    /** Discards the later writes, including the reconciler's position. */
    restoreBackup: ({ atMs }: { readonly atMs: number }) => {
      comparedUntil = new Date(atMs);
      for (const { input, closedMs } of orders) {
        if (closedMs > atMs) rows.delete(input.id);
      }
    },
  };
}

interface ListRequest {
  readonly query: string;
  readonly pageSize: number;
  readonly nextPageToken: Uint8Array;
}

/** Temporal with these orders, all of them completed, and listed in this order. */
function temporalWith(orders: readonly ClosedOrder[], undecodable: string): Client {
  const known = new Map(
    orders.map(({ input, closedMs }) => {
      const workflowId = input.workflowId;
      const memo = memoOf(input);
      const closeTime = new Date(closedMs);
      const status = { name: 'COMPLETED' };
      const runId = `run-of-${workflowId}`;
      const raw = { workflowExecutionInfo: { firstRunId: runId } };
      return [
        workflowId,
        { input, workflowId, runId, memo, status, raw, startTime: closeTime, closeTime },
      ];
    }),
  );
  return {
    options: { namespace: 'default', loadedDataConverter: defaultDataConverter },
    connection: { withDeadline: (_deadline: number, call: () => unknown) => call() },
    workflow: {
      getHandle: (workflowId: string) => ({
        describe: () => Promise.resolve(known.get(workflowId)),
      }),
      result: (workflowId: string) =>
        known.get(workflowId)?.memo.resourceId === undecodable
          ? Promise.reject(new ValueError('Unknown encoding: binary/encrypted'))
          : Promise.resolve({ answerVersion: 1, status: 'confirmed' }),
    },
    workflowService: {
      listWorkflowExecutions: (asked: ListRequest) => {
        const from = Number(Buffer.from(asked.nextPageToken).toString());
        const until = from + asked.pageSize;
        const [, operator, time = ''] = /CloseTime (>=|<) '(.+)'/.exec(asked.query) ?? [];
        const limit = Date.parse(time);
        const listed = [...known.values()].filter(({ closeTime }) =>
          operator === '<' ? closeTime.getTime() < limit : closeTime.getTime() >= limit,
        );
        return Promise.resolve({
          executions: listed.slice(from, until).map(({ workflowId, memo, closeTime }) => ({
            execution: { workflowId },
            memo: {
              fields: {
                ...mapToPayloads(defaultPayloadConverter, memo),
                ...(memo.resourceId === undecodable && {
                  tenant: { metadata: { encoding: Buffer.from('binary/encrypted') } },
                }),
              },
            },
            closeTime: msToTs(closeTime.getTime()),
          })),
          nextPageToken: Buffer.from(until < listed.length ? String(until) : ''),
        });
      },
      getWorkflowExecutionHistory: ({ execution }: { execution: { workflowId: string } }) => {
        const payloads = [
          defaultPayloadConverter.toPayload(known.get(execution.workflowId)?.input),
        ];
        const workflowExecutionStartedEventAttributes = { input: { payloads } };
        return Promise.resolve({
          history: { events: [{ workflowExecutionStartedEventAttributes }] },
        });
      },
    },
  } as unknown as Client;
}
