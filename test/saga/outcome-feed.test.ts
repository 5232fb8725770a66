import assert from 'node:assert/strict';
import type pg from 'pg';
import { responseOf } from '../../src/orders/responses.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { listenForOutcomes } from '../../src/saga/postgres/index.ts';
import type { OutcomeFeed } from '../../src/saga/postgres/index.ts';
import { announceOutcome, OUTCOME_CHANNEL } from '../../src/saga/postgres/outcome-feed.ts';
import type { Notice } from '../../src/saga/postgres/outcome-feed.ts';
import { createDatabase, openPool } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { proxyTo } from '../support/proxy-to.ts';
import { until } from '../support/until.ts';

const RESPONSE = responseOf({ answerVersion: 1, status: 'confirmed' }, 'ORD-1', 'w', {});

describe('the feed of outcomes', () => {
  let database: TestDatabase;
  let feed: OutcomeFeed;

  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());
  beforeEach(() => {
    feed = listenForOutcomes(database.url, () => undefined);
  });
  afterEach(() => feed.close());

  /** Notifies repeatedly, because the feed may not be listening yet. @returns the first notice received. */
  async function received(
    workflowId: string,
    runId?: string,
    response = RESPONSE,
  ): Promise<Notice | undefined> {
    // Announced under another ID, so that only the delivery through Postgres counts.
    let notification = { text: '', values: [''] };
    const recorder = { query: (query: typeof notification) => (notification = query) };
    await announceOutcome(recorder as unknown as pg.Pool, 'other', runId, response);
    notification.values = notification.values.map((value) => value.replace('other', workflowId));
    const notices: Notice[] = [];
    feed.onSaved(workflowId, (one) => notices.push(one));
    await until(async () => {
      await database.pool.query(notification);
      return notices.length > 0;
    });
    return notices[0];
  }

  it('delivers the response and the ID of the run that stored it', async () => {
    const notice = await received('w', 'run');

    assert.deepEqual(notice, { workflowId: 'w', said: { runId: 'run', answer: RESPONSE } });
  });

  it('delivers only the workflow ID if the response is too long for a notification', async () => {
    // Each character takes two bytes.
    const response = { ...RESPONSE, body: 'é'.repeat(4_000) };

    assert.deepEqual(await received('w', 'run', response), { workflowId: 'w' });
  });

  it('delivers the outcomes of its own process without Postgres', async () => {
    const notices: Notice[] = [];
    feed.onSaved('w', (one) => notices.push(one));
    const nowhere = openPool(`postgres://127.0.0.1:${await freePort()}/none`);

    await assert.rejects(announceOutcome(nowhere, 'w', undefined, RESPONSE));

    assert.deepEqual(notices, [{ workflowId: 'w' }]);
    await nowhere.end();
  });

  it('ignores malformed notifications', async () => {
    await received('v');

    for (const payload of ['', 'null', '{}', '{"workflowId":1}', 'w']) {
      await database.pool.query('select pg_notify($1, $2)', [OUTCOME_CHANNEL, payload]);
    }

    assert.deepEqual(await received('w'), { workflowId: 'w' });
  });

  it('reconnects if its connection goes silent behind a live proxy', async () => {
    const proxy = await proxyTo(database.url);
    const server = new URL(database.url);
    server.port = String(proxy.port);
    await feed.close();
    feed = listenForOutcomes(server.href, () => undefined);
    await received('v');

    proxy.silence();

    assert.deepEqual(await received('w'), { workflowId: 'w' });
    await feed.close();
    await proxy.close();
  });

  it('closes at once and without an error while it is still connecting', async () => {
    const errors: unknown[] = [];
    const one = listenForOutcomes(database.url, (error) => errors.push(error));

    await one.close();

    assert.deepEqual(errors, []);
  });
});
