import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { ORDER, SOLD_OUT } from '../faults/orders.ts';
import { sharedStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { bytesOf } from '../support/wire.ts';

describe('an order over HTTP, on the servers of npm start,', () => {
  let stack: RunningStack;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
  });
  after(stopStack);

  for (const [outcome, body, status, payment, inventory] of [
    ['confirmed', ORDER, 201, ['charge'], ['reserve']],
    ['declined', { ...ORDER, paymentMethod: 'pm_declined' }, 402, [], []],
    ['refunded', SOLD_OUT, 422, ['charge', 'refund'], []],
  ] as const) {
    it(`is ${outcome} once, and its key replays the response`, async () => {
      const first = await stack.post(body, { key: outcome });
      const replay = await stack.post(body, { key: outcome });

      assert.equal(first.status, status);
      assert.deepEqual(bytesOf(replay), bytesOf(first));
      const orderId = String(first.json['orderId']);
      assert.deepEqual(await stack.payment.kinds(orderId), payment);
      assert.deepEqual(await stack.inventory.kinds(orderId), inventory);
    });
  }

  it('has logged no warning about its overflow queues', async () => {
    const log = await readFile(`${stack.env['DATA_DIR']!}/logs/app.log`, 'utf8');

    assert.match(log, /worker is running/);
    assert.doesNotMatch(log, /"level":40.*overflow/);
  });
});
