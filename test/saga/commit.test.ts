import assert from 'node:assert/strict';
import type pg from 'pg';
import { purgeOnce } from '../../src/saga/client/index.ts';
import { sagaStore } from '../../src/saga/postgres/index.ts';
import { loseWorkflow } from '../support/background.ts';
import { resetTo } from '../support/reset.ts';
import { soldOut, startTourRig } from '../support/tour-rig.ts';
import type { TourRig } from '../support/tour-rig.ts';
import { tourSaga } from '../support/tour-workflows.ts';
import type { Tour } from '../support/tour-workflows.ts';
import { fail, reject } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';

/** A user's table, whose times are rounded. */
async function ownTable(pool: pg.Pool) {
  await pool.query(`create table tours (like saga_instances including all);
    alter table tours drop workflow; alter table tours rename id to tour_id;
    alter table tours alter updated_at type timestamptz(0)`);
  const store = sagaStore<Tour>(pool, tourSaga, {
    name: 'tours',
    id: 'tour_id',
    columns: ['input'],
    toColumns: (tour) => ({ input: JSON.stringify(tour) }),
    fromRow: (row) => JSON.parse(row['input'] as string) as Tour,
  });
  return { store };
}

for (const [table, tableOf] of [['saga_instances'], ['tours', ownTable]] as const) {
  describe(`the commit of a saga in ${table}`, () => {
    let rig: TourRig;
    before(async () => (rig = await startTourRig(tableOf)));
    after(() => rig.stop());

    async function committed() {
      const tour = await rig.start({}, { guests: ['b', 'a'] });
      const { text, result } = await tour.response();
      await Promise.all([tour.handle.result(), tour.untilAfterCommit()]);
      await tour.after.result();
      return { ...tour, text, result };
    }
    const mails = (calls: readonly string[]) => calls.filter((call) => call === 'mail').length;
    const loseRecords = () => rig.pool.query('delete from saga_requests');

    it('stores its result for the response and for readers, and sends the mail', async () => {
      const { result, view, calls } = await committed();

      assert.deepEqual(
        { ...result, at: 0 },
        {
          hotel: 'ref-hotel',
          flight: 'ref-flight',
          tickets: ['ref-ticket#b', 'ref-ticket#a'],
          car: 'ref-car',
          at: 0,
        },
      );
      assert.deepEqual([(await view()).result, mails(calls)], [result, 1]);
    });

    it('keeps its first result through resets, also once its response is purged', async () => {
      const tour = await committed();

      for (const pick of [0, -1]) {
        await loseRecords();
        await resetTo(rig.client, tour.handle.workflowId, (points) => points.at(pick));

        assert.deepEqual(((await tour.handle.result()) as { result: unknown }).result, tour.result);
        assert.equal((await tour.response()).text, tour.text);
      }
      assert.equal(mails(tour.calls), 1);
    });

    it('gets its result back after a restore of Postgres, and sends no second mail', async () => {
      const tour = await committed();

      await rig.pool.query(
        `truncate ${table}; truncate saga_instances, saga_requests, saga_results, saga_calls`,
      );

      assert.equal((await tour.response()).text, tour.text);
      await rig.reconcile();
      const { result, afterCommit } = await tour.view();
      assert.deepEqual(
        [result, afterCommit?.status, mails(tour.calls)],
        [tour.result, 'confirmed', 1],
      );
    });

    it('sends its mail after a terminate', async () => {
      let isDown = true;
      const tour = await rig.start({ mail: () => isDown && fail() });
      await tour.untilCalled('mail');

      await tour.after.terminate();
      isDown = false;

      await until(async () => {
        await rig.reconcile();
        return (await tour.view()).afterCommit?.status === 'confirmed';
      });
      assert.equal((await tour.response()).status, 201);
    });

    it('stands if its mail is stuck, which an operator then settles', async () => {
      const tour = await rig.start({ mail: () => reject() });
      await tour.untilAfterCommit('needs_attention');

      const listed = await rig.tours.list({ attention: true });

      assert.deepEqual(
        listed.map(({ id, status }) => [id, status]),
        [[tour.id, 'confirmed']],
      );
      assert.ok(
        await rig.tours.signalOperator(listed[0]!, 'resolve', { who: 'ada', why: 'by phone' }),
      );
      await tour.untilAfterCommit();
      assert.deepEqual(await rig.tours.needingAttention(), []);
    });

    it('is followed by no mail if it never happens', async () => {
      const tour = await rig.start({ flight: soldOut });
      await tour.handle.result();

      await rig.reconcile();

      assert.deepEqual([(await tour.view()).afterCommit, mails(tour.calls)], [undefined, 0]);
    });

    it('is purged after its retention, once neither its key nor Temporal knows it', async () => {
      const [old, known] = [await committed(), await committed()];
      const purge = () => purgeOnce([rig.bind({ retentionSeconds: 0.001 })]);
      for (const handle of [old.handle, old.after]) {
        await loseWorkflow(rig.client, handle.workflowId);
      }
      await purge();
      assert.equal((await old.view()).status, 'confirmed');
      await rig.pool.query('update saga_requests set expires_at = now()');
      await purgeOnce([rig.tours]);
      assert.equal((await old.view()).status, 'confirmed');

      assert.throws(
        () => rig.bind({ retentionSeconds: 1, deriveId: () => '' }),
        /cannot be used with deriveId/,
      );
      await rig.pool.query(`update ${table} set updated_at = updated_at - interval '1 s'`);

      await purge();

      const { rows } = await rig.pool.query(
        `select id from saga_instances where id like $1 union all select saga_id from saga_results where saga_id like $1
         union all select saga_id from saga_calls where saga_id like $1`,
        [`%${old.id}`],
      );
      assert.deepEqual(
        [await old.view(), rows, (await known.view()).result],
        [undefined, [], known.result],
      );
    });
  });
}
