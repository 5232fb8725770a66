import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Ajv2020 } from 'ajv/dist/2020.js';
import type { OpenAPIV3_1 } from 'openapi-types';
import { operationsOf, schemesOf } from '../api/openapi-requests.ts';
import type { Operation } from '../api/openapi-requests.ts';
import { command } from '../cli/command.ts';
import { heal } from '../support/heal.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { until } from '../support/until.ts';

type Ids = Readonly<Record<string, unknown>>;
type WithContent = Pick<OpenAPIV3_1.ResponseObject, 'content'> | undefined;

const ORDER = { userId: 'ada', amount: 4500, currency: 'USD' };
const ASYNC = { prefer: 'respond-async' };

const jsonOf = (part: unknown): OpenAPIV3_1.MediaTypeObject | undefined =>
  (part as WithContent)?.content?.['application/json'];

describe('the examples of the OpenAPI document', () => {
  let stack: RunningStack;
  let document: OpenAPIV3_1.Document;
  let operations: readonly Operation[];

  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    // The operators' examples leave orders stuck, so the stack is not shared.
    stack = await startStack({ SPLIT_ROLES: 'off' });
    document = (await stack.get('/openapi.json')).json as unknown as OpenAPIV3_1.Document;
    operations = operationsOf(document);
  });
  afterEach(() => heal(stack));

  it('cover each JSON body, so that no page has to make one up, and match their schemas', () => {
    const events = Object.values(document.webhooks ?? {}) as OpenAPIV3_1.PathItemObject[];
    const ajv = new Ajv2020({ strict: false, validateFormats: false });
    for (const operation of [...operations, ...events.map(({ post }) => post!)]) {
      const { operationId, requestBody, responses = {} } = operation;
      for (const part of [requestBody, ...Object.values(responses)]) {
        const media = jsonOf(part);
        if (media === undefined) continue;
        assert.ok(media.example, `${operationId} lacks an example`);
        const schema = { ...media.schema, components: document.components };
        assert.ok(ajv.validate(schema, media.example), `${operationId}: ${ajv.errorsText()}`);
      }
    }
  });

  it('succeed on the demo', async () => {
    const unsent = new Set(operations.filter(({ requestBody }) => requestBody !== undefined));
    async function execute(id: string, ids: Ids = {}, tenant = 'demo-token'): Promise<Ids> {
      const operation = operations.find(({ operationId }) => operationId === id)!;
      unsent.delete(operation);
      return send(operation, ids, schemesOf(operation).includes('bearer') ? tenant : 'ops-token');
    }

    const order = await execute('placeOrder');
    assert.deepEqual(await execute('placeOrder'), order);
    const refund = await execute('refundOrder', order);
    assert.deepEqual(await execute('refundOrder', order), refund);
    assert.deepEqual([order['status'], refund['status']], ['confirmed', 'succeeded']);

    await stack.payment.faults([{ operation: 'refund', fault: 'error-before', status: 400 }]);
    for (const id of ['retryUndo', 'resolveUndo']) await execute(id, await stuckOrder());
    for (const id of ['retryRefund', 'resolveRefund', 'withdrawRefund'])
      await execute(id, await stuckRefund());
    await execute('acknowledgeOrder', await overpaidOrder());
    await stack.payment.faults([]);
    await execute('decideRefund', await questionedRefund());

    // This tenant has no orders, so nothing is sent to the example's URL.
    const { out } = await command(stack.env, ['clients', 'add', `t-${randomUUID().slice(0, 8)}`]);
    const { id: endpointId } = await execute('createWebhookEndpoint', {}, out.trim());
    for (const id of ['updateWebhookEndpoint', 'recoverWebhookEndpoint'])
      await execute(id, { endpointId }, out.trim());

    await execute('pauseCheckout');
    await stack.send('/checkout/resume', { token: 'ops-token' });

    assert.deepEqual([...unsent], []);
  });

  /** Sends an operation's example body and example headers. */
  async function send(operation: Operation, ids: Ids, token: string): Promise<Ids> {
    const { operationId, method, path, parameters = [], requestBody } = operation;
    const examples = (parameters as OpenAPIV3_1.ParameterObject[])
      .filter((one) => one.in === 'header' && one.required)
      .map(({ name, example }): [string, string] => [name, String(example)]);
    const filled = path.replaceAll(/\{(\w+)\}/g, (_match, name: string) => String(ids[name]));
    const response = await fetch(`http://127.0.0.1:${stack.env['PORT'] ?? ''}${filled}`, {
      method: method.toUpperCase(),
      headers: [
        ['authorization', `Bearer ${token}`],
        ['content-type', 'application/json'],
        ...examples,
      ],
      // An example cannot know the ID of a refund that it names.
      body: JSON.stringify(jsonOf(requestBody)?.example, (_field, value: unknown) =>
        value === 're_3Nx' ? String(ids['later']) : value,
      ),
    });
    const text = await response.text();
    assert.ok(response.ok, `${operationId}: ${text}`);
    return JSON.parse(text) as Ids;
  }

  async function stuckOrder(): Promise<Ids> {
    const items = [{ sku: 'SOLD-OUT', quantity: 1 }];
    const { json } = await stack.post({ ...ORDER, items }, { headers: ASYNC });
    await untilStuck(json);
    return json;
  }

  async function stuckRefund(): Promise<Ids> {
    const order = (await stack.post(ORDER)).json;
    const { json } = await stack.send(`/orders/${String(order['orderId'])}/refunds`, {
      body: {},
      headers: { 'idempotency-key': randomUUID(), ...ASYNC },
    });
    await untilStuck(json);
    return json;
  }

  const atProvider = ({ orderId }: Ids, what: string, body: object) =>
    stack.payment.json(`/demo/orders/${String(orderId)}/${what}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });

  async function overpaidOrder(): Promise<Ids> {
    const refund = await stuckRefund();
    const path = `/orders/${String(refund['orderId'])}`;
    await stack.send(`${path}/refunds/${String(refund['refundId'])}/resolve`, {
      token: 'ops-token',
      body: { why: 'bank transfer', paidOutside: true },
    });
    await atProvider(refund, 'refunds', {});
    await until(async () => 'overpaid' in (await stack.get(path)).json);
    return refund;
  }

  /** A failed refund, and a later one. */
  async function questionedRefund(): Promise<Ids> {
    const { orderId } = (await stack.post(ORDER)).json;
    const path = `/orders/${String(orderId)}/refunds`;
    const refund = async (key: string) =>
      (await stack.send(path, { body: { amount: 100 }, headers: { 'idempotency-key': key } })).json;
    const failed = await refund('first');
    await atProvider(failed, 'refund-result', { status: 'failed' });
    return { ...failed, later: (await refund('second'))['refundId'] };
  }

  const untilStuck = ({ orderId }: Ids) =>
    until(async () => {
      const { json } = await stack.get(`/orders/${String(orderId)}`);
      return (json['attention'] as string[]).length > 0;
    });
});
