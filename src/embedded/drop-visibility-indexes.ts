/**
 * Program: drops the indexes that no search for orders needs from a dev server's new database, which its argument
 * names. The server's lists have 58, and keeping them up takes a tenth of all the CPU of an order. Every search finds
 * what it found before.
 */
import Database from 'libsql';

/** Of the newest workflows, of one by its ID, of the open ones, and of a schedule's runs. */
const KEPT = ['default_idx', 'by_workflow_id', 'by_status', 'by_temporal_scheduled_by_id'];

/** 5 s for a write of the server to end; one takes milliseconds. */
const BUSY_TIMEOUT_MS = 5_000;

/** Those of search attributes stay as well: each gets a column at random, which the record of its namespace names. */
const UNUSED = `
  select name from pragma_index_list('executions_visibility') as listed
  where not "unique" and name not in (select value from json_each(?))
    and not exists (
      select 1 from pragma_index_info(listed.name) as indexed_column, namespaces
      where indexed_column.name like 'Keyword__' and instr(data, cast(indexed_column.name as blob))
    )`;

const [, , path] = process.argv;
if (path === undefined) throw new Error('Name the file of the database.');
const database = new Database(path);
// Checkpoints are the server's business.
database.exec(`pragma busy_timeout = ${BUSY_TIMEOUT_MS}; pragma wal_autocheckpoint = 0`);
const unused = database.prepare(UNUSED).all(JSON.stringify(KEPT)) as { name: string }[];
const drops = unused.map(({ name }) => `drop index "${name}"`);
database.exec(['begin immediate', ...drops, 'commit'].join(';'));
database.close();
