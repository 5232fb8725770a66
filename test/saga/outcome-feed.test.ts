import assert from 'node:assert/strict';
import type pg from 'pg';
import { responseOf } from '../../src/orders/responses.js';
import { freePort } from '../../src/platform/http/free-port.js';
import { listenForOutcomes } from '../../src/saga/postgres/index.js';
import type { OutcomeFeed } from '../../src/saga/postgres/index.js';
import { announceOutcome, OUTCOME_CHANNEL } from '../../src/saga/postgres/outcome-feed.js';
import type { Notice } from '../../src/saga/postgres/outcome-feed.js';
import { createDatabase, openPool } from '../support/postgres.js';
import type { TestDatabase } from '../support/postgres.js';
import { proxyTo } from '../support/proxy-to.js';
import { until } from '../support/until.js';

const ANSWER = responseOf({ answerVersion: 1, status: 'confirmed' }, 'ORD-1', 'w', {});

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

  /** Tells it again and again, as nobody may listen yet. @returns what was heard of the workflow. */
  async function heard(
    workflowId: string,
    runId?: string,
    answer = ANSWER,
  ): Promise<Notice | undefined> {
    // Announced under another ID, so that only the way through Postgres counts.
    let notification = { text: '', values: [''] };
    const recorder = { query: (query: typeof notification) => (notification = query) };
    await announceOutcome(recorder as unknown as pg.Pool, 'other', runId, answer);
    notification.values = notification.values.map((value) => value.replace('other', workflowId));
    const words: Notice[] = [];
    feed.onSaved(workflowId, (one) => words.push(one));
    await until(async () => {
      await database.pool.query(notification);
      return words.length > 0;
    });
    return words[0];
  }

  it('brings the answer along, and the run that made it', async () => {
    const word = await heard('w', 'run');

    assert.deepEqual(word, { workflowId: 'w', said: { runId: 'run', answer: ANSWER } });
  });

  it('tells only of the workflow where Postgres would refuse the answer as too long', async () => {
    // Of two bytes each.
    const answer = { ...ANSWER, body: 'é'.repeat(4_000) };

    assert.deepEqual(await heard('w', 'run', answer), { workflowId: 'w' });
  });

  it('needs no Postgres for what is saved in its own process', async () => {
    const words: Notice[] = [];
    feed.onSaved('w', (one) => words.push(one));
    const nowhere = openPool(`postgres://127.0.0.1:${await freePort()}/none`);

    await assert.rejects(announceOutcome(nowhere, 'w', undefined, ANSWER));

    assert.deepEqual(words, [{ workflowId: 'w' }]);
    await nowhere.end();
  });

  it('passes over what is no word of ours', async () => {
    await heard('v');

    for (const word of ['', 'null', '{}', '{"workflowId":1}', 'w']) {
      await database.pool.query('select pg_notify($1, $2)', [OUTCOME_CHANNEL, word]);
    }

    assert.deepEqual(await heard('w'), { workflowId: 'w' });
  });

  it('hears on where its line fell silent, with a proxy at the other end that lives', async () => {
    const proxy = await proxyTo(database.url);
    const server = new URL(database.url);
    server.port = String(proxy.port);
    await feed.close();
    feed = listenForOutcomes(server.href, () => undefined);
    await heard('v');

    proxy.silence();

    assert.deepEqual(await heard('w'), { workflowId: 'w' });
    await feed.close();
    await proxy.close();
  });

  it('ends at once, and without a complaint, when it is closed while it still connects', async () => {
    const errors: unknown[] = [];
    const one = listenForOutcomes(database.url, (error) => errors.push(error));

    await one.close();

    assert.deepEqual(errors, []);
  });
});
