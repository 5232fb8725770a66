import assert from 'node:assert/strict';
import { devNull } from 'node:os';
import type { Clients } from '../../../hammer/clients.ts';
import { collectFinalState } from '../../../hammer/collect.ts';
import { openJournal } from '../../../hammer/journal.ts';
import type { Journal } from '../../../hammer/journal.ts';
import { SKUS } from '../../../hammer/plan.ts';
import type { Product } from '../../../hammer/product.ts';
import { startServer } from '../../support/local-server.ts';

describe('the ledgers that the hammer collects', () => {
  it('include the stock of every SKU, even if a service fails at first', async () => {
    const asked = new Set<string>();
    const entries = await collectFrom((url) => {
      if (asked.has(url)) return url.startsWith('/stock') ? '{}' : '[]';
      asked.add(url);
      return undefined;
    });

    const read = entries.flatMap((entry) => (entry.type === 'stock' ? entry.stock : []));
    assert.equal(read.length, Object.keys(SKUS).length);
  });

  it('are rejected if a ledger may be truncated', async () => {
    const full = JSON.stringify(Array.from({ length: 100_000 }, () => 0));

    await assert.rejects(
      collectFrom(() => full),
      /ledger may have more/,
    );
  });
});

/** Collects from a fake service, which returns 503 if the callback returns undefined. */
async function collectFrom(respond: (url: string) => string | undefined): Promise<Journal> {
  const service = await startServer(({ url = '' }, response) => {
    const body = respond(url);
    response.statusCode = body === undefined ? 503 : 200;
    response.end(body);
  });
  const url = service.url;
  const product = { payment: url, inventory: url } as Product;
  const journal = openJournal(devNull);
  try {
    await collectFinalState(product, { orders: [] } as unknown as Clients, journal);
    return journal.entries;
  } finally {
    service.close();
    await journal.close();
  }
}
