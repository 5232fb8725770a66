/** `node scripts/schemas.ts` migrates empty databases on a Postgres of its own, and writes their files in `schemas`. */
import { DATABASES } from '../src/platform/postgres/migrate.ts';
import { createDatabase, stopPostgres } from '../test/support/postgres.ts';
import { schemaFile, schemaText } from './schema-text.ts';
import { writeIfChanged } from './write-if-changed.ts';

try {
  for (const name of DATABASES) {
    const { pool, drop } = await createDatabase(name);
    await writeIfChanged(schemaFile(name), await schemaText(name, pool).finally(drop));
  }
} finally {
  await stopPostgres();
}
