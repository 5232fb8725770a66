import assert from 'node:assert/strict';
import { schemaText } from '../../../scripts/schema-text.ts';
import { DATABASES } from '../../../src/platform/postgres/migrate.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { assertHasSchema } from '../../support/schemas.ts';

/** What `schemaText` would leave out: views, free sequences, types, rules, policies, statistics and disabled triggers. */
const UNSHOWN = `
  select pg_describe_object(classid, objid, 0) as object from pg_depend
  where refclassid = 'pg_namespace'::regclass and refobjid = current_schema()::regnamespace and classid <> 'pg_proc'::regclass
    and objid not in (select oid from pg_class where relkind = 'r' union all
      select objid from pg_depend where classid = 'pg_class'::regclass and deptype = 'i')
  union all select rulename from pg_rules where schemaname = current_schema()
  union all select polname from pg_policy
  union all select tgname from pg_trigger where tgenabled <> 'O'`;

for (const name of DATABASES) {
  describe(`schemas/${name}/schema.sql`, () => {
    let database: TestDatabase;

    before(async () => {
      database = await createDatabase(name);
    });
    after(() => database.drop());

    it('is what the migrations make', () =>
      assertHasSchema(name, database.url, 'It is stale. Run: node scripts/schemas.ts'));

    it('leaves out no kind of object', async () => {
      assert.deepEqual((await database.pool.query(UNSHOWN)).rows, []);
    });
  });
}

describe('the text of a schema', () => {
  it('shows the settings of a table and of its columns', async () => {
    const { pool, drop } = await createDatabase('inventory');
    await pool.query(`create unlogged table a (
        note text storage main compression pglz collate "C" not null default '' check (note <> 'x'),
        size integer generated always as (length(note)) stored) with (fillfactor = 90);
      alter table a alter note set statistics 0`);

    const text = await schemaText('inventory', pool).finally(drop);

    assert.deepEqual(text.split('\n\n')[1]?.split('\n'), [
      'CREATE UNLOGGED TABLE a (',
      `  note text STORAGE MAIN COMPRESSION pglz COLLATE "C" NOT NULL DEFAULT ''::text,`,
      '  size integer GENERATED ALWAYS AS (length(note)) STORED,',
      `  CONSTRAINT a_note_check CHECK (note <> 'x'::text)`,
      ') WITH (fillfactor=90);',
      'ALTER TABLE a ALTER note SET STATISTICS 0;',
    ]);
  });
});
