import assert from 'node:assert/strict';
import { freePort } from '../../src/platform/http/free-port.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { command, jsonOf } from './command.ts';

describe('order-saga stock', () => {
  let stack: RunningStack;
  let local: Record<string, string | undefined>;

  before(async () => {
    stack = await sharedStack();
    local = { DATA_DIR: stack.env['DATA_DIR'] };
  });

  it('creates a SKU, counts what an order reserves, and keeps that when it is set again', async () => {
    const sku = 'tea 緑/50%?';
    await command(local, ['stock', 'set', sku, '3']);
    const placed = await stack.post({ userId: 'ada', amount: 1, items: [{ sku, quantity: 2 }] });

    const read = await command(local, ['stock', 'get', sku, '--json']);
    const lowered = await command(local, ['stock', 'set', sku, '0', '--on-hand']);

    assert.equal(placed.status, 201);
    assert.deepEqual(jsonOf(read), { sku, onHand: 3, reserved: 2, available: 1 });
    assert.equal(lowered.out, `${sku}: 0 on hand, 2 reserved, 0 available\n`);
  });

  it('prefers INVENTORY_URL to the local stack, and exits with 4 if it is down', async () => {
    const INVENTORY_URL = `http://127.0.0.1:${await freePort()}`;

    const ran = await command({ ...local, INVENTORY_URL }, ['stock', 'get', 'DEFAULT']);

    assert.equal(ran.exitCode, 4);
    assert.ok(ran.err.includes(INVENTORY_URL));
  });

  it('does not change the local stock when ORDER_SAGA_URL names another API', async () => {
    const ORDER_SAGA_URL = `http://127.0.0.1:${await freePort()}`;

    const ran = await command({ ...local, ORDER_SAGA_URL }, ['stock', 'set', 'REMOTE', '1']);

    assert.equal(ran.exitCode, 2);
    assert.match(ran.err, /Set INVENTORY_URL/);
  });

  for (const [args, exitCode, says] of [
    [['get', 'UNKNOWN'], 3, /no stock record for "UNKNOWN"/],
    [['set', 'A', '1.5'], 2, /'units'.* from 0 to 1000000000/],
    [['set', 'A', '-1'], 2, /'units'.* from 0 to 1000000000/],
    [['set', 'A', '1000000001'], 2, /'units'.* from 0 to 1000000000/],
    [['set', '..', '1'], 2, /'sku'.* 1 to 255 characters/],
    [['get', 'x'.repeat(256)], 2, /'sku'.* 1 to 255 characters/],
  ] as const) {
    it(`exits with ${exitCode} for "${args.join(' ')}"`, async () => {
      const ran = await command(local, ['stock', ...args]);

      assert.deepEqual([ran.exitCode, ran.out], [exitCode, '']);
      assert.match(ran.err, says);
    });
  }
});
