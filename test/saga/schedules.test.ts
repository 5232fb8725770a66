import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import type { Client } from '@temporalio/client';
import { connectTemporal } from '../../src/platform/temporal/connect.ts';
import { keepSchedules, putSchedules } from '../../src/saga/worker/schedules.ts';
import type { SeenRuns } from '../../src/saga/worker/schedules.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { until } from '../support/until.ts';

describe('the schedules', () => {
  afterEach(() => mock.restoreAll());

  it('follow the intervals that the newest worker was started with', async () => {
    const { address } = await sharedTemporal();
    const { client, close } = connectTemporal({ connectionOptions: { address } });
    const taskQueue = `test-${randomUUID()}`;
    const intervalsOf = async (): Promise<unknown> =>
      (await client.schedule.getHandle(`reconcileOrders-${taskQueue}`).describe()).spec.intervals;

    for (const seconds of [3_600, 1_800]) {
      const stopping = new AbortController();
      const everySeconds = { reconcileOrders: seconds, purgeClaims: 3_600 };
      const errors: unknown[] = [];
      const keeping = keepSchedules(
        client,
        taskQueue,
        { everySeconds, onError: (error) => errors.push(error) },
        () => true,
        stopping.signal,
      );
      const isThere = async () =>
        JSON.stringify(await intervalsOf().catch(() => '')).includes(String(seconds * 1_000));
      await until(isThere).finally(() => stopping.abort());
      await keeping;
      assert.deepEqual(errors, []);
    }
    await close();
  });

  it('are triggered at the start, and every three intervals if they stall, unless they are paused', async () => {
    const everyMs = 20;
    const runs: string[] = [];
    let nowMs = 0;
    mock.method(performance, 'now', () => nowMs);
    const client = {
      schedule: {
        getHandle: (scheduleId: string) => ({
          scheduleId,
          describe: () =>
            Promise.resolve({
              spec: { intervals: [{ every: everyMs }] },
              state: { paused: scheduleId.startsWith('purgeClaims') },
              info: { numActionsTaken: 7 },
            }),
          trigger: (overlap: string) => {
            runs.push(`${scheduleId} ${overlap} at ${nowMs}`);
            return Promise.resolve();
          },
        }),
      },
    } as unknown as Client;
    const seconds = everyMs / 1_000;
    const intervals = { reconcileOrders: seconds, purgeClaims: seconds };
    const seen: SeenRuns = new Map();

    for (; nowMs <= 7 * everyMs; nowMs += everyMs) {
      await putSchedules(client, 'orders', intervals, seen);
    }

    assert.deepEqual(runs, [
      'reconcileOrders-orders SKIP at 0',
      'reconcileOrders-orders SKIP at 60',
      'reconcileOrders-orders SKIP at 120',
    ]);
  });
});
