import assert from 'node:assert/strict';
import { AUDIT_DIFFERENCES } from '../../../hammer/checks/coverage.ts';
import { createCoverageWatch } from '../../../hammer/coverage-watch.ts';
import type { CoverageWatch } from '../../../hammer/coverage-watch.ts';
import { createFaultControl } from '../../support/downstream.ts';
import { serveOnLoopback } from '../../support/local-server.ts';

const KEPT = 'orders that keep money and need an operator';
const PAGES = [
  {
    orders: [{ orderId: 'paid', status: 'confirmed', attention: [], steps: [] }],
    nextCursor: 'second',
  },
  {
    orders: [{ orderId: 'kept', reason: 'out-of-stock', attention: ['money-kept'], steps: [] }],
    nextCursor: null,
  },
];

describe("the forecast of a hammer run's coverage", () => {
  let server: Awaited<ReturnType<typeof serveOnLoopback>>;
  let coverage: CoverageWatch;
  let isDown: boolean;
  let leavesKept: boolean;

  beforeEach(async () => {
    isDown = false;
    leavesKept = false;
    server = await serveOnLoopback(({ url = '' }, _body, response) => {
      const page = PAGES[url.endsWith('second') ? 1 : 0];
      const lines = url === '/ledger' ? [{ kind: 'reserve', key: 'paid:inv' }] : [];
      response.writeHead(isDown ? 503 : 200);
      response.end(JSON.stringify(url.startsWith('/orders') ? page : lines));
    });
    const stripe = { ledger: () => [], changes: () => [], missingCoverage: () => [] };
    const count = (): Promise<object> =>
      isDown ? Promise.reject(new Error('down')) : Promise.resolve({ count: 1 });
    // This order's client has left without a final response.
    const order = { planned: { isPlain: true }, begun: true, orderIds: new Set(['paid']) };
    const sources = {
      product: { apis: [server.url], inventory: server.url, tokenOf: () => 'token', stripe },
      payment: createFaultControl(server.url),
      inventory: createFaultControl(server.url),
      temporal: { workflow: { count } },
      clients: { orders: [order] },
    } as unknown as Parameters<typeof createCoverageWatch>[0];
    coverage = createCoverageWatch(sources, [], { leavesKept: () => leavesKept });
  });
  afterEach(() => server.close());

  it('counts the orders of every page, the ledgers and the workflows', async () => {
    const before = coverage.missing();

    await coverage.update();

    assert.deepEqual(
      before.filter((what) => !coverage.missing().includes(what)),
      [
        'an order that ended confirmed',
        'an order that ended out-of-stock',
        'a reserve in a ledger',
        '60 % of the plain orders confirmed (0 of 1)',
        'a placeOrder to replay',
        'a repairOrder to replay',
        'a refundOrder to replay',
        'a repairRefund to replay',
        'a deliverWebhook to replay',
      ],
    );
  });

  it('stays the same while its sources are down', async () => {
    await coverage.update();
    const before = coverage.missing();

    isDown = true;
    await coverage.update();

    assert.deepEqual(coverage.missing(), before);
  });

  it('counts kept money only if the operator leaves it', async () => {
    await coverage.update();
    assert.ok(coverage.missing().includes(KEPT));

    leavesKept = true;
    await coverage.update();
    assert.ok(!coverage.missing().includes(KEPT));
  });

  it('does not wait for the audit, which runs last', () => {
    assert.ok(!coverage.missing().includes(AUDIT_DIFFERENCES));
  });
});
