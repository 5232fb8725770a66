import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { CONTRACTS } from '../../../src/cli/conformance/contract.ts';
import { returnChecks } from '../../../src/cli/conformance/return-checks.ts';
import { runChecks } from '../../../src/cli/conformance/run-checks.ts';
import { createCaller } from '../../../src/cli/conformance/service.ts';
import type { OrderItem } from '../../../src/domain/order.ts';
import { buildInventoryApp } from '../../../src/services/inventory/app.ts';
import { seedStock } from '../../../src/services/inventory/stock.ts';
import { startService } from '../../services/service-harness.ts';
import { startServer } from '../../support/local-server.ts';
import { until } from '../../support/until.ts';

const FLAWS = {
  'forgets its keys': 'return',
  'releases the whole reservation': 'return-rest',
  'has no cap': 'return-cap',
  'checks a return long before it writes': 'return-race',
};

async function brokenClauses(url: string, only?: string): Promise<string[]> {
  const caller = createCaller({ url, token: undefined }, CONTRACTS.inventory, 0);
  const checks = returnChecks(caller, CONTRACTS.inventory);
  const findings = await runChecks(checks.filter(({ clause }) => clause === (only ?? clause)));
  return findings.filter(({ isKept, seen }) => !isKept || seen).map(({ clause }) => clause);
}

/** A service in memory for one SKU. */
function startInventory(flaw?: keyof typeof FLAWS) {
  const ledger: { kind: string; key: string; orderId: string; items: OrderItem[] }[] = [];
  const isRacy = flaw === 'checks a return long before it writes';
  const checked = new Set<string>();
  const count = (orderId: string, kind: string) =>
    ledger
      .filter((one) => one.orderId === orderId && one.kind === kind)
      .reduce((sum, { items }) => sum + items[0]!.quantity, 0);

  async function answer(url: string, key: string, body: unknown): Promise<[number, object]> {
    const { orderId, items } = body as { orderId: string; items: OrderItem[] };
    const add = (kind: string, quantity: number) =>
      ledger.push({ kind, key, orderId, items: [{ sku: 'DEFAULT', quantity }] });
    if (isRacy && url === '/releases') await until(() => checked.has(orderId));
    const [reserved, released] = [count(orderId, 'reserve'), count(orderId, 'release')];
    if (url === '/releases') {
      const isRepeat = ledger.some((one) => one.key.startsWith(`${orderId}:comp`));
      if (isRepeat) return [200, { outcome: 'already-released' }];
      if (flaw === 'releases the whole reservation') add('release', reserved);
      else add('release', reserved - released);
      return [200, { outcome: 'released' }];
    }
    const { quantity } = items[0]!;
    const earlier = flaw !== 'forgets its keys' && ledger.find((one) => one.key === key);
    if (earlier && earlier.items[0]!.quantity !== quantity)
      return [409, { type: '/problems/idempotency-key-reused' }];
    if (earlier) return [201, {}];
    const isReturn = url.endsWith('/returns');
    if (isReturn && flaw !== 'has no cap' && (items.length > 1 || released + quantity > reserved))
      return [422, { type: '/problems/too-many' }];
    if (isReturn && isRacy) {
      checked.add(orderId);
      await until(() => count(orderId, 'release') > 0);
    }
    add(isReturn ? 'release' : 'reserve', quantity);
    return [201, {}];
  }

  return startServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, 'http://inventory.test');
    const key = String(request.headers['idempotency-key']);
    const entries = ledger.filter(({ orderId }) => orderId === searchParams.get('orderId'));
    const answering: Promise<[number, object]> =
      request.method === 'GET'
        ? Promise.resolve([200, entries])
        : json(request).then((body) => answer(pathname, key, body));
    void answering.then(([status, body]) => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
  });
}

describe('the conformance check of returns', () => {
  it('finds nothing in the bundled service', async () => {
    const service = await startService('inventory', buildInventoryApp);
    try {
      await seedStock(service.pool, { DEFAULT: 3 });

      assert.deepEqual(await brokenClauses(`http://127.0.0.1:${service.port}`), []);
    } finally {
      await service.stop();
    }
  });

  for (const [flaw, clause] of Object.entries(FLAWS)) {
    it(`finds that a service that ${flaw} breaks ${clause}`, async () => {
      const [sound, flawed] = [
        await startInventory(),
        await startInventory(flaw as keyof typeof FLAWS),
      ];
      try {
        assert.deepEqual(await brokenClauses(sound.url), []);
        assert.deepEqual(await brokenClauses(flawed.url, clause), [clause]);
      } finally {
        sound.close();
        flawed.close();
      }
    });
  }
});
