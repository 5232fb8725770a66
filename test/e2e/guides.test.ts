import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../src/platform/http/free-port.ts';
import { SAGA_STATUSES } from '../../src/saga/model/index.ts';
import { METHODS } from '../../src/services/payment/demo/methods.ts';
import { builtInSteps } from '../support/added-steps.ts';
import { settlePayment } from '../support/approval.ts';
import { ROOT } from '../support/build.ts';
import type { TestProcess } from '../support/process.ts';
import { blocksOf, openShell } from '../support/shell.ts';
import type { Shell } from '../support/shell.ts';
import { sharedStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { openTerminal, openTutorial, stop } from './tutorial/reader.ts';

type Document = Record<string, unknown>;

const ORDERS = readFileSync(join(ROOT, 'docs/orders.md'), 'utf8');
const DEMO = readFileSync(join(ROOT, 'docs/demo.md'), 'utf8');

describe('the guides, pasted into a shell:', () => {
  let stack: RunningStack;
  let shell: Shell;

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    stack = await sharedStack();
    shell = openShell(stack.env);
  });

  // Each test depends on the previous one.
  describe('docs/orders.md', () => {
    const { take, left } = openTutorial('docs/orders.md');
    const shown = [...blocksOf(ORDERS, 'json')];
    let receiver: TestProcess;
    let endpoint: Document;

    before(async () => {
      const port = String(await freePort());
      receiver = openTerminal(take(/createServer/).replace('4000', port), ROOT, process.env);
      await receiver.prints('Listening');
      endpoint = await paste(take(/webhook-endpoints/).replace('4000', port));
    });
    after(async () => {
      await stop(receiver);
      const url = `http://127.0.0.1:3000/webhook-endpoints/${String(endpoint['id'])}`;
      await shell.paste(`curl --fail -X DELETE ${url} -H 'Authorization: Bearer demo-token'`);
    });

    it('has every status in its diagram', () => {
      const [diagram = ''] = blocksOf(ORDERS, 'mermaid');

      assert.deepEqual(new Set(diagram.match(/(?<=--> )\w+/g)), new Set(SAGA_STATUSES));
    });

    it('shows a confirmed order, which is also the data of its webhook', async () => {
      assertShownNext(await paste(take(/WEB-1001/)));
      const order = await paste(take(/ORDER_ID/));

      assertShownNext(order);
      assert.deepEqual((await eventOf('order.confirmed', order))['data'], order);
    });

    it('shows a refund and its webhook', async () => {
      const refund = await paste(take(/refunds/));

      assertShownNext(refund);
      assertShownNext(await eventOf('refund.succeeded', refund));
    });

    it('shows a sold-out order', async () => {
      const problem = await paste(take(/SOLD-OUT/));

      assertShownNext(problem);
      await eventOf('order.failed', problem);
      await eventOf('order.cancelled', problem);
    });

    it('shows a pending order, which an approval confirms', async () => {
      const request = take(/pm_requires_action/);
      const pending = await paste(request);
      const reloaded = await paste(request.replace('curl', "curl -H 'Prefer: wait=10'"));
      assert.deepEqual(reloaded, pending);
      assert.equal((await paste(request))['type'], '/problems/request-in-progress');

      await settlePayment({ json: pending }, 'approve');
      await eventOf('order.confirmed', pending);

      assertShownNext(pending);
      assert.equal((await paste(request))['status'], 'confirmed');
    });

    it('has no other command or document', () => {
      assert.deepEqual([...left(), ...shown], []);
    });

    function assertShownNext(actual: Document): void {
      assert.deepEqual(comparable(JSON.stringify(actual)), comparable(shown.shift() ?? '{}'));
    }

    async function eventOf(type: string, { orderId }: Document): Promise<Document> {
      const find = (): string | undefined =>
        receiver
          .stdout()
          .match(/.*\n/g)
          ?.find((line) => line.includes(`"${type}"`) && line.includes(String(orderId)));
      await receiver.waitUntil(() => find() !== undefined);
      return JSON.parse(find()!) as Document;
    }
  });

  describe('docs/demo.md', () => {
    const ORDER = { userId: 'ada', amount: 4500 };
    const rows = [...DEMO.matchAll(/^\| `(paymentMethod|sku)` +\| (.+?) +\| `(\d+)`(.*)$/gm)];

    it('has every payment method', () => {
      const values = rows.map(([, , value]) => value);

      for (const method of Object.values(METHODS))
        assert.ok(values.includes(`\`${method}\``), method);
    });

    for (const [, field = '', cell = '', status = '', result = ''] of rows) {
      it(`gets ${status} for the ${field} ${cell}`, async () => {
        const value = /`(.*)`/.exec(cell)?.[1] ?? 'other';
        const fields =
          field === 'sku' ? { items: [{ sku: value, quantity: 1 }] } : { paymentMethod: value };

        const response = await stack.post({ ...ORDER, ...fields });

        if (response.status === 202) await decline(String(response.json['orderId']));
        assert.equal(response.status, Number(status));
        assert.equal(response.json['declineCode'], /`declineCode` is `(\w+)`/.exec(result)?.[1]);
      });
    }

    it('makes a refund at the provider', async () => {
      shell.orderId = String((await stack.post(ORDER)).json['orderId']);

      // test/cli/handbook.test.ts pastes the rest of the page.
      await paste(blocksOf(DEMO.split('\n## Practice the runbook\n')[0]!).join(''));

      await until(async () => (await read(shell.orderId))['amountRefunded'] === 200);
    });

    /** Leaves no open order on the shared stack. */
    async function decline(orderId: string): Promise<void> {
      const url = `http://127.0.0.1:3001/demo/orders/${orderId}/payment-result`;
      await paste(
        `curl --fail ${url} -H 'Content-Type: application/json' -d '{"status":"failed"}'`,
      );
      await until(async () => (await read(orderId))['status'] === 'cancelled');
    }
  });

  const paste = async (block: string): Promise<Document> =>
    JSON.parse(await shell.paste(block)) as Document;
  const read = async (orderId: string): Promise<Document> =>
    (await stack.get(`/orders/${orderId}`)).json;
});

/** A document without a fork's steps, and without what differs from run to run: IDs, times, ports and the approval's token. */
function comparable(json: string): unknown {
  return JSON.parse(
    json
      .replaceAll(/(?<=(?:ORD|REF|order|refund)-)[0-9a-f]{4,}…?/g, '')
      .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'time')
      .replaceAll(/(?<=127\.0\.0\.1:)\d+/g, '')
      .replaceAll(/(?<=\/approvals\/)[^"]+/g, ''),
    function (this: Document, name, value: unknown) {
      // A refund's step gets its `attempts` from a step note, which may be written after the event.
      if (name === 'attempts') return undefined;
      return name === 'steps' && !('refundId' in this) ? builtInSteps(value) : value;
    },
  );
}
