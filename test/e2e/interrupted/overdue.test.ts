import assert from 'node:assert/strict';
import type { OrderDocument } from '../../../src/orders/documents.ts';
import { command } from '../../cli/command.ts';
import { settlePayment } from '../../support/approval.ts';
import { ended, held } from '../../support/money.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

const LIMITS = { STEP_DEADLINE_MS: '5000', PAYMENT_ACTION_TIMEOUT_SECONDS: '10' };

describe('guarantee: nothing hangs unnoticed', () => {
  it('reports a paid order whose workflow task keeps failing during its wait', async function () {
    this.timeout(240_000);
    const stack = await shortTimeoutStack();
    const api = await stack.startApi(LIMITS);
    const pending = await stack.post(
      { userId: 'u1', amount: 1_000, paymentMethod: 'pm_requires_action' },
      { api },
    );
    const [orderId, workflowId] = [String(pending.json['orderId']), String(pending.json['sagaId'])];
    const env = {
      ...stack.env,
      ...LIMITS,
      ORDER_SAGA_URL: api,
      ORDER_SAGA_TOKEN: 'demo-token',
      ORDER_SAGA_OPERATOR_TOKEN: 'ops-token',
      DATABASE_URL: stack.ordersPool.options.connectionString,
      TEMPORAL_ADDRESS:
        stack.env['TEMPORAL_ADDRESS'] ?? `127.0.0.1:${stack.env['TEMPORAL_PORT'] ?? ''}`,
    };
    const run = async (...args: string[]): Promise<string> => (await command(env, args)).out;
    const read = async () => JSON.parse(await run('status', orderId, '--json')) as OrderDocument;
    assert.deepEqual((await read()).attention, []);

    // No worker can decode this signal, so every workflow task fails from here on.
    const metadata = { encoding: Buffer.from('binary/encrypted') };
    await stack.temporal.workflowService.signalWorkflowExecution({
      namespace: stack.temporal.options.namespace,
      workflowExecution: { workflowId },
      signalName: 'wake',
      input: { payloads: [{ metadata, data: Buffer.from('unreadable') }] },
    });
    await settlePayment(pending, 'approve');
    await until(async () => (await read()).attention.length > 0);

    const { status, attention } = await read();
    assert.deepEqual([status, attention], ['processing', ['overdue']]);
    assert.equal((await held(stack, orderId)).money, 1_000);
    const metrics = await (await fetch(`${api}/metrics`)).text();
    assert.match(metrics, /^order_saga_orders_needing_attention\{attention="overdue"\} [1-9]/m);
    assert.match(metrics, /^order_saga_oldest_open_order_seconds\{status="processing"\} [1-9]/m);
    assert.match(await run('list', '--operator'), new RegExp(`^${orderId} .* overdue$`, 'm'));
    assert.match(
      await run('status', orderId),
      /needs an operator +overdue\n.*past all its deadlines/s,
    );
    assert.match(await run('doctor'), /^warn +orders .*\d overdue.*\n.*list --operator/m);

    await stack.temporal.workflow.getHandle(workflowId).terminate();
    assert.equal(await ended(stack, orderId), 'cancelled');
    assert.deepEqual([(await read()).attention, (await held(stack, orderId)).money], [[], 0]);
  });
});
