import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { DATABASES, migrate } from '../../../src/platform/postgres/migrate.ts';
import { migratorOf } from '../../../src/saga/internal/index.ts';
import { ROOT } from '../../support/build.ts';
import { temporaryFolder } from '../../support/cleanup.ts';
import { createDatabase } from '../../support/postgres.ts';
import { execute } from '../../support/process.ts';
import { assertHasSchema } from '../../support/schemas.ts';
import { FORMATS } from './released-build.ts';

// It needs only a release's migration files and no build, so it takes every format.
describe('the migrations of this build lead to each schema.sql', () => {
  for (const { format, commit } of FORMATS) {
    it(`from the tables of format ${format} (${commit})`, async () => {
      const cwd = temporaryFolder('released-migrations');
      const archive = join(cwd, 'migrations.tar');
      await execute('git', ['archive', '--output', archive, commit, 'migrations'], { cwd: ROOT });
      await execute('tar', ['-xf', archive], { cwd });

      for (const name of DATABASES) {
        const { pool, url, drop } = await createDatabase(name);
        await pool.query('drop schema public cascade; create schema public');
        const folder = pathToFileURL(join(cwd, 'migrations', name));
        await migratorOf(pool, { folder, table: 'schema_versions' }).migrate();

        await migrate(name, url);

        await assertHasSchema(name, url).finally(drop);
      }
    });
  }
});
