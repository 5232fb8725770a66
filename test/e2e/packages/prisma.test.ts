import assert from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ROOT } from '../../support/build.ts';
import { createProject, packCurrent, USER_PATH } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { createDatabase } from '../../support/postgres.ts';
import { execute } from '../../support/process.ts';

/** Its versions of Prisma are exact, because the CLI refuses newer ORM packages than its own. */
const SOURCE = join(import.meta.dirname, 'projects/prisma');

describe('@order-saga/core, in a project with Prisma 8 and without `strict`,', function () {
  this.timeout(400_000);
  this.bail(true);
  let project: Project;
  const offline = { DO_NOT_TRACK: '1', NO_UPDATE_NOTIFIER: '1' };
  const npm = (args: string[], env = {}) =>
    execute('npm', args, {
      cwd: project.folder,
      env: { ...process.env, PATH: USER_PATH, ...offline, ...env },
    });

  before(async () => {
    project = await createProject();
    await cp(SOURCE, project.folder, { recursive: true });
    await npm([
      'install',
      '--ignore-scripts',
      '--no-audit',
      await packCurrent('core', project.folder),
    ]);
  });
  after(() => project.remove());

  it('compiles the recipe and a test kit', () => npm(['run', 'build']));

  it('commits and rolls back Prisma’s writes with their key, by the manual’s recipe', async () => {
    const recipe = /^const prismaOn.*$/m.exec(
      await readFile(join(SOURCE, 'src/recipe.ts'), 'utf8'),
    )![0];
    assert.ok((await readFile(join(ROOT, 'docs/library.md'), 'utf8')).includes(recipe));
    const database = await createDatabase('payment');

    const { output } = await npm(['test'], { DATABASE_URL: database.url }).finally(database.drop);

    assert.match(output, /All passed/);
  });
});
