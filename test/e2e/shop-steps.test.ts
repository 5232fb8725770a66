import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { startShopServices } from '../support/shop-services.ts';
import type { Behavior, ShopCall, ShopServices } from '../support/shop-services.ts';
import { OrderSaga } from '../../src/client/index.ts';
import type { Order } from '../../src/client/index.ts';
import { command } from '../cli/command.ts';
import { startBrowser } from '../console/browser.ts';
import { builtInSteps, isBuiltIn } from '../support/added-steps.ts';
import { loseRows } from '../support/records.ts';
import { startStack, stopStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { apiClient, bytesOf, isUp, metricsAt } from '../support/wire.ts';
import { startReceiver } from '../webhooks/support.ts';
import type { Receiver } from '../webhooks/support.ts';

const ORDER = { userId: 'ada', amount: 1_000, reference: 'r-1', metadata: { city: 'Oslo' } };
const DETAILS = {
  tracking: '<b>1Z-999</b>',
  paymentId: 'gift-1',
  code: 'gift-code',
  box: { kg: [1] },
};

describe('a shop with ORDER_CHECKS and ORDER_STEPS', () => {
  let stack: RunningStack;
  let services: ShopServices;
  let receiver: Receiver;
  let url: string;
  const apis: Record<string, string> = {};
  let behaviors: Record<string, Behavior> = {};
  const calls: ShopCall[] = [];

  const nameOf = ({ name, isCompensation }: ShopCall) => (isCompensation ? `undo ${name}` : name);
  const callsOf = (id: string) => calls.filter(({ body }) => body.orderId === id);
  const effectsOf = (id: string) =>
    services.lines
      .filter(({ orderId }) => orderId === id)
      .map(({ name, kind }) => `${name} ${kind}`);
  const read = async (id: string) => (await stack.get(`/orders/${id}`)).json as Order;
  const stepOf = async (id: string, name: string) =>
    (await read(id)).steps.find((step) => step.name === name);
  const untilIs = (id: string, status: string) =>
    until(async () => (await read(id)).status === status);
  const cli = (args: string[], env = {}) =>
    command({ DATA_DIR: stack.env['DATA_DIR'], ...env }, args);
  const eventsOf = (id: string) =>
    receiver.received
      .map(({ body }) => JSON.parse(body) as { type: string; data: Order })
      .filter(({ data }) => data.orderId === id);

  async function place(given: typeof behaviors, api = url, headers = {}) {
    behaviors = given;
    const key = randomUUID();
    const repeat = () => stack.post(ORDER, { key, api, headers });
    const response = await repeat();
    return {
      ...response,
      repeat,
      id: String(response.json['orderId']),
      workflowId: String(response.json['sagaId']),
    };
  }

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    services = await startShopServices(
      (call) => {
        calls.push(call);
        return behaviors[nameOf(call)] ?? 'works';
      },
      ({ name }) =>
        ({ fraud: { score: 3 }, points: { tooLong: 'x'.repeat(3_000) }, label: DETAILS })[name],
    );
    stack = await startStack({
      ...services.env,
      SPLIT_ROLES: 'off',
      RECONCILE_INTERVAL_SECONDS: '1',
    });
    url = apis['regular steps'] = `http://127.0.0.1:${stack.env['PORT'] ?? ''}`;
    apis['local steps and manual capture'] = await stack.startApi({
      STEP_EXECUTION: 'local',
      PAYMENT_CAPTURE: 'manual',
    });
    receiver = await startReceiver();
    await stack.send('/webhook-endpoints', { body: { url: receiver.url } });
  });
  after(async () => {
    await stopStack();
    receiver.close();
    await services.close();
  });

  for (const [mode, returned] of [
    ['regular steps', ['charge', 'refund']],
    ['local steps and manual capture', ['authorize', 'void']],
  ] as const) {
    describe(`with ${mode}`, () => {
      it('calls each service in turn, and shows their usable details, also after a restore', async () => {
        const { id, status, repeat, workflowId } = await place({}, apis[mode]);

        assert.equal(status, 201);
        assert.deepEqual(effectsOf(id), ['fraud done', 'points done', 'label done']);
        const { key, body, headers } = callsOf(id)[0]!;
        const items = [{ sku: 'DEFAULT', quantity: 1 }];
        assert.deepEqual(body, { ...ORDER, orderId: id, currency: 'JPY', items });
        assert.deepEqual(
          [key, headers['order-saga-tenant'], headers.authorization],
          [`${id}:check#fraud`, 'demo', `Basic ${btoa('shop:s3cret')}`],
        );
        const history = await stack.temporal.workflow.getHandle(workflowId).fetchHistory();
        const payloads = JSON.stringify(history)
          .match(/(?<="data":")[^"]+/g)!
          .map(atob)
          .join();
        assert.doesNotMatch(payloads, /s3cret|Oslo/);
        assert.notEqual((await read(id)).paymentId, DETAILS.paymentId);
        const shown = async () => (await read(id)).steps.flatMap(({ details }) => details ?? []);
        assert.deepEqual(await shown(), [{ score: 3 }, DETAILS]);
        await loseRows(stack, { ids: [id] });
        await repeat();
        assert.deepEqual(await shown(), [{ score: 3 }, DETAILS]);
      });

      it('rejects an order at the check, before any charge', async () => {
        const { id, status, json } = await place({ fraud: 'rejects' }, apis[mode]);

        const failure = { step: 'check#fraud', code: 'no-fraud' };
        assert.deepEqual(
          [status, json],
          [422, { ...json, ...failure, type: '/problems/order-rejected' }],
        );
        assert.deepEqual((await read(id)).failure, failure);
        assert.deepEqual(
          (await stack.payment.kinds(id)).filter((kind) => kind !== 'void'),
          [],
        );
        assert.match((await cli(['status', id])).out, /rejected by +check#fraud.*Never charged/s);
      });

      it('compensates an order that its last step rejects, and names that step after a restore', async () => {
        const first = await place({ label: 'rejects' }, apis[mode]);
        const { id } = first;

        assert.equal(first.json['step'], 'custom#label');
        assert.equal(effectsOf(id).at(-1), 'points compensated');
        assert.deepEqual(await stack.payment.kinds(id), returned);
        assert.deepEqual(await stack.inventory.kinds(id), ['reserve', 'release']);
        await loseRows(stack, { ids: [id] });
        assert.deepEqual(bytesOf(await first.repeat()), bytesOf(first));
        assert.equal((await cli(['explain', id])).exitCode, 0);
      });

      it('waits for a review without asking the customer, and only a wake signals it', async () => {
        const { id, status, json, repeat, workflowId } = await place(
          { points: 'waits' },
          apis[mode],
        );
        const signals = async () =>
          (await stack.temporal.workflow.getHandle(workflowId).fetchHistory()).events!.filter(
            (event) => event.workflowExecutionSignaledEventAttributes,
          ).length;

        assert.deepEqual([status, 'nextAction' in json], [202, false]);
        await repeat();
        assert.match((await cli(['status', id])).out, /waits for the service of custom#points/);
        assert.equal(await signals(), 0);
        await new OrderSaga({ url, token: 'demo-token' }).orders.wake(id);
        assert.equal(await signals(), 1);
        behaviors = {};
        assert.equal((await stack.send(`/orders/${id}/wake`, { token: 'ops-token' })).status, 202);
        await until(() => eventsOf(id).length > 0);
        assert.deepEqual(
          eventsOf(id).map(({ type }) => type),
          ['order.confirmed'],
        );
      });
    });
  }

  it('compensates the steps of a terminated order', async () => {
    const { id, workflowId } = await place({ label: 'waits' });

    await stack.temporal.workflow.getHandle(workflowId).terminate();

    await untilIs(id, 'cancelled');
    assert.deepEqual(effectsOf(id).slice(2), ['label voided', 'points compensated']);
  });

  it('does not repeat a check that has passed, if Temporal loses the order', async () => {
    const { id, workflowId } = await place({ label: 'waits' });
    behaviors = { label: 'waits', fraud: 'rejects' };

    await stack.loseWorkflow(workflowId);

    await until(() => callsOf(id).filter((call) => nameOf(call) === 'points').length > 1);
    behaviors = {};
    await untilIs(id, 'confirmed');
    assert.deepEqual(effectsOf(id), ['fraud done', 'points done', 'label done']);
  });

  for (const [action, state] of [
    ['retry', 'done'],
    ['resolve', 'resolved'],
  ] as const) {
    it(`lets an operator ${action} a stuck compensation, which holds up no refund`, async () => {
      const { id } = await place({ label: 'rejects', 'undo points': 'rejects' }, url, {
        prefer: 'respond-async',
      });
      await until(async () => (await stack.payment.kinds(id)).includes('refund'));
      behaviors = {};

      const wrong = await cli(['ops', action, id, 'custom#other', '--why', 'test']);
      await cli(['ops', action, id, 'custom#points', '--why', 'test']);

      const offered = /one of (.*) for this order/.exec(wrong.err)?.[1]?.split(', ') ?? [];
      assert.equal(
        offered.filter(isBuiltIn).join(', '),
        'payment, inventory, custom#points, custom#label',
      );
      await untilIs(id, 'cancelled');
      assert.equal((await stepOf(id, 'custom#points'))?.compensationState, state);
      assert.deepEqual((await read(id)).failure, { step: 'custom#label', code: 'no-label' });
    });
  }

  it('shows the details as text in the console, the CLI and a webhook, until a redaction', async () => {
    const { id } = await place({});
    const browser = await startBrowser();
    try {
      const page = await browser.newPage();
      await page.goto(url);
      await page.getByRole('link', { name: id.slice(-8) }).click();
      await page.getByRole('region', { name: 'Label' }).getByText(DETAILS.tracking).waitFor();
    } finally {
      await browser.close();
    }
    for (const name of ['status', 'explain'])
      assert.match((await cli([name, id])).out, /tracking of custom#label: <b>1Z/);
    await until(() => eventsOf(id).length > 0);
    assert.deepEqual(builtInSteps(eventsOf(id)[0]?.data.steps)[4]?.details, DETAILS);

    await stack.send(`/orders/${id}/redact`);

    const { rows } = await stack.ordersPool.query(
      'select to_jsonb(o) as o, to_jsonb(e) as e from orders o join webhook_events e using (order_id) where order_id = $1',
      [id],
    );
    assert.match(JSON.stringify(rows), /custom#label/);
    assert.doesNotMatch(JSON.stringify(rows), /1Z-|gift-|score/);
  });

  it('has metrics by step, and an audit that finds a step without its compensation', async () => {
    const { id } = await place({ label: 'rejects' });
    await stack.send(`/orders/${id}/redact`);
    assert.equal((await cli(['explain', id])).exitCode, 0);
    assert.equal((await cli(['audit'])).exitCode, 0);

    const at = (await read(id)).steps.findIndex(({ name }) => name === 'custom#points');
    await stack.ordersPool.query(
      `update orders set steps = jsonb_set(steps, '{${at},compensationState}', '"none"') where order_id = $1`,
      [id],
    );

    assert.match((await cli(['audit'])).out, /custom#points was not compensated/);
    assert.match(
      await metricsAt(stack.env['PORT']),
      /undos_total\{step="custom#points",outcome="compensated".*\} [1-9]/,
    );
  });

  it('never skips a step that its worker lacks', async () => {
    const ORDER_STEPS = services.env.ORDER_STEPS.replace('label=', 'gift=');
    const api = await stack.startApi({ ORDER_STEPS });

    const { id } = await place({}, api, { prefer: 'respond-async' });

    await until(async () => (await stepOf(id, 'custom#gift'))?.lastError !== undefined);
    assert.match(
      (await stepOf(id, 'custom#gift'))!.lastError!,
      /ORDER_STEPS of this worker has no entry "gift"/,
    );
    const { out } = await cli(['doctor']);
    assert.match(out, /fail +ORDER_STEPS +lacks gift.*ok +check#fraud/s);
    assert.doesNotMatch(out + (await stack.log('worker')), /s3cret/);
    await stack.whileDown('worker', async () => {
      const isConfirmed = async () =>
        (await apiClient(api).get(`/orders/${id}`)).json['status'] === 'confirmed';
      await stack.startWorker({ ORDER_STEPS }, 'worker is running', () => until(isConfirmed));
    });
    await until(() => isUp(`${url}/readyz`));
  });
});
