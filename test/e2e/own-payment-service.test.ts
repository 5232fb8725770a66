import assert from 'node:assert/strict';
import { join } from 'node:path';
import { buildPaymentApp } from '../../src/services/payment/app.ts';
import { command } from '../cli/command.ts';
import { startService } from '../services/service-harness.ts';
import type { ServiceUnderTest } from '../services/service-harness.ts';
import { openShell } from '../support/shell.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';

describe('npm start with a shop’s own payment service and no tokens', () => {
  let payment: ServiceUnderTest;
  let stack: RunningStack;

  before(async () => {
    payment = await startService('payment', buildPaymentApp);
    stack = await startStack({
      PAYMENT_URL: `http://127.0.0.1:${payment.port}`,
      SPLIT_ROLES: 'off',
    });
  });
  after(async () => {
    await stopStack();
    await payment.stop();
  });

  it('accepts no demo token', async () => {
    for (const token of ['demo-token', 'ops-token'])
      assert.equal((await stack.get('/orders', token)).status, 401, token);
  });

  it('says where its tokens are, and shows none', () => {
    for (const file of ['tenant-token', 'operator-token'])
      assert.ok(stack.output().includes(join(stack.env['DATA_DIR']!, file)), stack.output());
    assert.doesNotMatch(stack.output(), /osaga_/);
  });

  it('prints an order that works, and the CLI finds both tokens', async () => {
    const [curl = ''] = /curl .*/.exec(stack.output()) ?? [];
    const env = { DATA_DIR: stack.env['DATA_DIR'] };

    const [orderId = 'none'] = /ORD-\w+/.exec(await openShell({}).paste(curl)) ?? [];

    assert.match((await command(env, ['watch', orderId])).out, /confirmed/);
    assert.ok(
      (await command(env, ['list', '--operator', '--status', 'confirmed'])).out.includes(orderId),
    );
  });
});
