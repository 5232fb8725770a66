import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { fingerprint } from '../../../src/saga/client/start/fingerprint.ts';
import { digestOf, workflowIdFor } from '../../../src/saga/internal/index.ts';
import type { KeyedRequest, Records, RowWrites } from '../../../src/saga/postgres/records.ts';
import { createRecords } from '../../../src/saga/postgres/records.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';

function requestFor(key: string, body: unknown = {}, tenant = 'tenant-a'): KeyedRequest {
  const scope = 'POST:/things';
  return {
    tenant,
    scope,
    key,
    keyDigest: digestOf(key),
    requestHash: fingerprint({ method: 'POST', route: '/things', query: {}, body }),
    workflowId: workflowIdFor('thing-', { tenant, scope, key }),
  };
}

/** Writes to this test's own table, because the records must not depend on orders. */
function thingsOf({ tenant, workflowId }: KeyedRequest): RowWrites {
  return {
    insert: (id) => ({
      sql: (first) =>
        `insert into things select $${first}, $${first + 1}, $${first + 2} from claim on conflict do nothing`,
      values: [id, tenant, workflowId],
    }),
    deleteOthers: (kept) => ({
      sql: (first) =>
        `delete from things where tenant = $${first} and workflow_id = $${first + 1} and id <> $${first + 2}
           and exists (select from claim)`,
      values: [tenant, workflowId, kept],
    }),
  };
}

describe('an idempotency record', () => {
  let database: TestDatabase;
  let records: Records;

  before(async () => {
    database = await createDatabase('orders');
    await database.pool.query(
      'create table things (id text primary key, tenant text, workflow_id text)',
    );
    records = createRecords(database.pool, 'claims');
  });
  after(() => database.drop());

  const take = (
    request: KeyedRequest,
    id: string = randomUUID(),
    isFree = true,
  ): ReturnType<Records['take']> =>
    records.take(request, id, thingsOf(request), () => Promise.resolve(isFree));

  const things = async (): Promise<string[]> => {
    const { rows } = await database.pool.query<{ id: string }>('select id from things');
    return rows.map(({ id }) => id);
  };

  const finish = async (request: KeyedRequest, expires: string): Promise<void> => {
    const { rowCount } = await database.pool.query(
      `update claims set status = 'completed', answer_status = 201, answer_headers = '{"location":"/x"}',
         answer_body = 'saved', completed_at = now(), expires_at = now() + $2::interval
       where key_digest = $1`,
      [request.keyDigest, expires],
    );
    assert.equal(rowCount, 1);
  };

  it('is new, then unfinished, then completed, and detects another body in each state', async () => {
    const request = requestFor(randomUUID());
    const other = { ...request, requestHash: requestFor('x', { a: 1 }).requestHash };

    const states = [await take(request, 'first'), await take(request, 'second'), await take(other)];
    await finish(request, '1 hour');
    states.push(await take(request), await take(other));

    assert.deepEqual(states, [
      { kind: 'new', resourceId: 'first' },
      { kind: 'unfinished', resourceId: 'first' },
      { kind: 'other-body', finished: false },
      {
        kind: 'completed',
        resourceId: 'first',
        response: { status: 201, headers: { location: '/x' }, body: 'saved' },
      },
      { kind: 'other-body', finished: true },
    ]);
    const written = await things();
    assert.ok(written.includes('first') && !written.includes('second'));
  });

  it('goes to one of fifty concurrent requests, and only that request’s row is written', async () => {
    const key = randomUUID();
    const ids = Array.from({ length: 50 }, (_, index) => `${key}-${index}`);

    const states = await Promise.all(
      ids.map((id, index) => take(requestFor(key, { body: index % 2 }), id)),
    );

    const won = states.filter(({ kind }) => kind === 'new');
    const count = (wanted: string): number => states.filter(({ kind }) => kind === wanted).length;
    assert.equal(won.length, 1);
    assert.equal(count('unfinished'), 24);
    assert.equal(count('other-body'), 25);
    assert.deepEqual(
      (await things()).filter((id) => id.startsWith(key)),
      won.map((state) => state.kind === 'new' && state.resourceId),
    );
  });

  it('is separate per tenant and per scope for the same key', async () => {
    const key = randomUUID();
    const mine = requestFor(key);

    const states = [
      await take(mine),
      await take(requestFor(key, {}, 'tenant-b')),
      await take({ ...mine, scope: 'POST:/others' }),
    ];

    assert.deepEqual(
      states.map(({ kind }) => kind),
      ['new', 'new', 'new'],
    );
  });

  it('is replaced once it has expired, and not before', async () => {
    const request = requestFor(randomUUID());
    await take(request, 'old');
    await finish(request, '1 hour');
    assert.equal((await take(request)).kind, 'completed');
    await finish(request, '-1 second');

    const states = [await take(request, 'newer'), await take(request)];

    assert.deepEqual(states, [
      { kind: 'new', resourceId: 'newer' },
      { kind: 'unfinished', resourceId: 'newer' },
    ]);
  });

  it('is kept after its expiry if its key is not free', async () => {
    const request = requestFor(randomUUID());
    await take(request, 'old');
    await finish(request, '-1 second');

    assert.equal((await take(request, 'newer', false)).kind, 'completed');
  });

  it('does not expire while it is unfinished', async () => {
    const request = requestFor(randomUUID());
    await take(request, 'old');
    await database.pool.query(
      `update claims set created_at = now() - interval '1 year' where key_digest = $1`,
      [request.keyDigest],
    );

    assert.deepEqual(await take(request), { kind: 'unfinished', resourceId: 'old' });
  });

  it('returns its response to a waiting request even after its expiry', async () => {
    const request = requestFor(randomUUID());
    await take(request);
    await finish(request, '-1 second');

    assert.equal((await records.find(request))?.kind, 'completed');
  });

  it('is inserted again if a purge deletes it during a request', async () => {
    const request = requestFor(randomUUID());
    await take(request);
    await finish(request, '-1 second');
    const purging = new AbortController();
    const purge = async (): Promise<void> => {
      while (!purging.signal.aborted) {
        await database.pool.query('delete from claims where expires_at <= now()');
      }
    };
    const purged = purge();

    for (let round = 0; round < 50; round += 1) {
      const states = await Promise.all([take(request), take(request), take(request)]);
      const kinds = states.map(({ kind }) => kind).sort();
      assert.deepEqual(kinds, ['new', 'unfinished', 'unfinished']);
      await finish(request, '-1 second');
    }

    purging.abort();
    await purged;
  });

  it('adopts the resource of its workflow while unfinished, and deletes the unused row', async () => {
    const request = requestFor(randomUUID());
    await take(request, 'unused');

    await records.adopt(request, 'rightful', thingsOf(request));
    await records.adopt(request, 'rightful', thingsOf(request));

    assert.deepEqual(await take(request), { kind: 'unfinished', resourceId: 'rightful' });
    const written = await things();
    assert.ok(written.includes('rightful') && !written.includes('unused'));
  });

  it('adopts the resource of its workflow if it was lost or has another body', async () => {
    const lost = requestFor(randomUUID());
    const taken = requestFor(randomUUID(), { body: 1 });
    const rightful = requestFor(taken.key, { body: 2 });
    await take(taken, 'wrong');

    await records.adopt(lost, 'lost', thingsOf(lost));
    await records.adopt(rightful, 'right', thingsOf(rightful));

    assert.deepEqual(await take(lost), { kind: 'unfinished', resourceId: 'lost' });
    assert.deepEqual(await take(rightful), { kind: 'unfinished', resourceId: 'right' });
    assert.equal((await take(taken)).kind, 'other-body');
    assert.ok(!(await things()).includes('wrong'));
  });

  it('has its unused row deleted if it was finished in the meantime', async () => {
    const request = requestFor(randomUUID());
    await take(request, `unused-${request.key}`);
    // The workflow stores its outcome with a statement that began before the unused row was visible.
    await database.pool.query('update claims set resource_id = $2 where key_digest = $1', [
      request.keyDigest,
      `rightful-${request.key}`,
    ]);
    await finish(request, '1 hour');

    await records.adopt(request, `rightful-${request.key}`, thingsOf(request));

    assert.equal((await take(request)).kind, 'completed');
    assert.ok(!(await things()).includes(`unused-${request.key}`));
  });

  it('neither adopts another resource nor is released once it is finished', async () => {
    const request = requestFor(randomUUID());
    await take(request, `kept-${request.key}`);
    await finish(request, '1 hour');

    await records.adopt(request, 'another', thingsOf(request));
    await records.release(request, 'another', thingsOf(request));

    assert.equal((await take(request)).kind, 'completed');
    const written = await things();
    assert.ok(written.includes(`kept-${request.key}`) && !written.includes('another'));
  });

  it('is released with its row only by a request with the same body', async () => {
    const key = randomUUID();
    const [wrong, right] = [requestFor(key, { body: 1 }), requestFor(key, { body: 2 })];
    await take(wrong, `wrong-${key}`);

    await records.release(right, 'rightful', thingsOf(right));
    assert.equal((await take(wrong)).kind, 'unfinished');
    await records.release(wrong, 'rightful', thingsOf(wrong));

    assert.equal(await records.find(wrong), undefined);
    assert.ok(!(await things()).includes(`wrong-${key}`));
  });
});
