import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { schemaFile, schemaText } from '../../scripts/schema-text.ts';
import type { DatabaseName } from '../../src/platform/postgres/migrate.ts';
import { openPool } from './postgres.ts';

/** Checks that a database has exactly what its `schema.sql` shows. */
export async function assertHasSchema(
  name: DatabaseName,
  url: string,
  message?: string,
): Promise<void> {
  const pool = openPool(url);
  const text = await schemaText(name, pool).finally(() => pool.end());
  assert.equal(
    text,
    await readFile(schemaFile(name), 'utf8'),
    message ?? `${name} has another schema.`,
  );
}
