import assert from 'node:assert/strict';
import { documentOfRow } from '../../src/orders/documents.ts';
import { withPayment } from '../../src/orders/store/order-rows.ts';
import { json, problem, useStubApi } from '../client/stub-api.ts';
import type { Reply } from '../client/stub-api.ts';
import { command } from './command.ts';
import { evidenceOf, SOLD_OUT } from './evidence.ts';

const UI = { namespace: 'default', temporalUiUrl: undefined };
const ENDED = {
  ...documentOfRow(UI, withPayment(evidenceOf(SOLD_OUT).order, [], null)),
  reason: 'duplicate-order',
  failure: { firstOrderId: 'ORD-0' },
};
const ADVICE = /already placed ORD-0, which a restore has lost/;

describe('order-saga, for the duplicate of a lost order,', () => {
  const stub = useStubApi();

  async function run(args: readonly string[], ...replies: readonly Reply[]) {
    const { url } = await stub(...replies);
    return command({ ORDER_SAGA_URL: url, ORDER_SAGA_TOKEN: 't' }, args);
  }

  it('names the lost order in submit', async () => {
    const reply = problem(409, 'duplicate-order', { orderId: 'ORD-1', firstOrderId: 'ORD-0' });

    const { exitCode, err } = await run(['submit', '-u', 'ada', '-a', '1'], reply);

    assert.equal(exitCode, 3);
    assert.match(err, /409 duplicate-order[\s\S]*The lost order is ORD-0/);
  });

  it('explains it in status', async () => {
    const replies = [json(200, ENDED), json(200, { refunds: [] })];

    assert.match((await run(['status', ENDED.orderId], ...replies)).out, ADVICE);
  });

  it('explains it at the end of watch', async () => {
    const open = json(200, { ...ENDED, status: 'processing', reason: null, failure: null });
    const ending: Reply = (response) => {
      response.writeHead(200, { 'content-type': 'text/event-stream' });
      response.end(`id: 1\ndata: ${JSON.stringify(ENDED)}\n\n`);
    };

    const { exitCode, err } = await run(['watch', ENDED.orderId], open, ending);

    assert.equal(exitCode, 1);
    assert.match(err, ADVICE);
  });
});
