import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { Clients } from '../../../hammer/clients.ts';
import { replayAll } from '../../../hammer/recovery.ts';

describe("the hammer's replay of every key", () => {
  it('lets refunds end although an order has used up its time', async () => {
    let nowMs = 0;
    const timeouts: number[] = [];
    const clients = {
      orders: [{ begun: true, planned: { deliveries: [] } }],
      replay: () => {
        nowMs += 3_600_000;
        return Promise.resolve({ kind: 'ok', wire: { status: 202, headers: {}, body: '{}' } });
      },
      refunds: {
        keys: new Map([['ORD-1', [{}]]]),
        replay: (_key: unknown, timeoutMs: number) => Promise.resolve(timeouts.push(timeoutMs)),
      },
    };
    const clock = mock.method(performance, 'now', () => nowMs);

    await replayAll(clients as unknown as Clients).finally(() => clock.mock.restore());

    assert.deepEqual(timeouts, [120_120]);
  });
});
