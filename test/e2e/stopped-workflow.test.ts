import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { temporaryFolder } from '../support/cleanup.ts';
import type { OrderDocument } from '../../src/orders/documents.ts';
import { WAKE_SIGNAL } from '../../src/saga/common/index.ts';
import { command } from '../cli/command.ts';
import { startBrowser } from '../console/browser.ts';
import { changedBuild } from '../faults/changed-build.ts';
import { built } from '../support/build.ts';
import { ended, held } from '../support/money.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { BUILD_TIMEOUT_MS } from './upgrade/released-build.ts';

const ERROR = /Cannot read properties of undefined \(reading 'trim'\)/;
const CANCEL_ADVICE = /If the customer cannot wait, cancel the order\. That refunds/;

describe('an order that a bug has stopped, with encrypted failures,', () => {
  let stack: RunningStack;
  let id: string;

  const url = () => `http://127.0.0.1:${stack.env['PORT']!}`;
  const env = () => ({ DATA_DIR: stack.env['DATA_DIR']!, PATH: process.env['PATH'] });
  const read = async (orderId: string) =>
    (await stack.get(`/orders/${orderId}`)).json as OrderDocument;

  /** Dates the first failure back, in place of waiting for over a minute. */
  async function placeStopped(): Promise<string> {
    const { json } = await stack.post(
      { userId: 'ada', amount: 1_000 },
      { headers: { prefer: 'respond-async' } },
    );
    const orderId = String(json['orderId']);
    await until(async () => {
      await stack.ordersPool.query(
        `update orders set step_notes = jsonb_set(step_notes, '{#workflow,startedAt}', '"2020-01-01T00:00:00Z"') where order_id = $1`,
        [orderId],
      );
      return (await read(orderId)).workflowError !== undefined;
    });
    return orderId;
  }

  before(async function () {
    this.timeout(BUILD_TIMEOUT_MS);
    await built();
    const settings = {
      SPLIT_ROLES: 'off',
      RECONCILE_INTERVAL_SECONDS: '1',
      // For the console's link. The server of `npm test -- cluster` has no Web UI.
      TEMPORAL_UI_URL: 'http://temporal.example',
      PAYLOAD_ENCRYPTION_KEYS: `a:${randomBytes(32).toString('base64')}`,
    };
    stack = await startStack(
      settings,
      await changedBuild({ folder: temporaryFolder('bug') }, 'broken'),
    );
    id = await placeStopped();
  });
  after(stopStack);

  it('needs an operator, and shows its error in the CLI', async () => {
    const printed = async (...args: string[]) => (await command(env(), args)).out;

    assert.deepEqual((await read(id)).attention, ['overdue']);
    assert.match(await printed('status', id), ERROR);
    assert.match(await printed('status', id), CANCEL_ADVICE);
    assert.match(await printed('explain', id), ERROR);
    assert.match(await printed('list', '--operator'), new RegExp(`${id}.*overdue`));
    assert.match(await printed('doctor'), /some need an operator: 1 overdue/);
  });

  it('shows its error in the console, and says that a cancel refunds it', async () => {
    const browser = await startBrowser();
    try {
      const page = await browser.newPage();
      await page.goto(url());
      await page.getByRole('link', { name: id.slice(-8) }).click();

      const notice = await page.locator('.card.stuck').innerText();
      assert.match(notice, /^This order has stopped\n/);
      assert.match(notice, ERROR);
      assert.match(notice, CANCEL_ADVICE);
      assert.match(notice, /Open its workflow$/);
    } finally {
      await browser.close();
    }
  });

  it('is refunded after a cancel despite frequent wakes, and a redaction erases its error', async () => {
    const otherId = await placeStopped();
    const handle = stack.temporal.workflow.getHandle((await read(otherId)).sagaId);
    // The handle's own `describe` would need the key for the memo.
    const describeRun = () =>
      stack.temporal.workflowService.describeWorkflowExecution({
        namespace: stack.temporal.options.namespace,
        execution: { workflowId: handle.workflowId },
      });
    const wakeUntil = (isDone: () => Promise<boolean>) =>
      until(() => handle.signal(WAKE_SIGNAL).then(isDone, isDone));
    await wakeUntil(async () => ((await describeRun()).pendingWorkflowTask?.attempt ?? 0) <= 2);

    await stack.send(`/orders/${otherId}/cancel`);
    await wakeUntil(async () => (await read(otherId)).status !== 'processing');

    assert.equal(await ended(stack, otherId), 'cancelled');
    assert.deepEqual(await held(stack, otherId), { money: 0, reservations: 0 });
    await stack.send(`/orders/${otherId}/redact`);
    const { rows } = await stack.ordersPool.query('select * from orders where order_id = $1', [
      otherId,
    ]);
    assert.doesNotMatch(JSON.stringify(rows), ERROR);
  });

  it('is confirmed after the fix', async () => {
    const fresh = await placeStopped();

    await stack.upgrade();

    assert.equal(await ended(stack, fresh), 'confirmed');
    const { attention, workflowError } = await read(fresh);
    assert.deepEqual([attention, workflowError], [[], undefined]);
  });
});
