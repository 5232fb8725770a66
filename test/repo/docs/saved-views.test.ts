import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Client, Connection } from '@temporalio/client';
import { sharedTemporal } from '../../support/temporal.ts';

describe('the Web UI queries of docs/alerts.md', () => {
  it('are all accepted by Temporal', async () => {
    const { address } = await sharedTemporal();
    const connection = await Connection.connect({ address });
    try {
      const client = new Client({ connection });
      const views = savedViews();
      assert.ok(views.size >= 4);
      for (const [view, query] of views) {
        await assert.doesNotReject(client.workflow.count(query), view);
      }
      await assert.rejects(client.workflow.count('NoSuchAttribute = "x"'));
    } finally {
      await connection.close();
    }
  });
});

/** Each list item of the form "Name: `query`" in the section on the Web UI. */
function savedViews(): ReadonlyMap<string, string> {
  const text = readFileSync(new URL('../../../docs/alerts.md', import.meta.url), 'utf8');
  const section = text.split('\n## Temporal Web UI\n')[1]?.split('\n## ')[0] ?? '';
  return new Map(
    [...section.matchAll(/^- ([^:`]+): `([^`]+)`$/gm)].map(([, view = '', query = '']) => [
      view,
      query,
    ]),
  );
}
