import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createProject, packCurrent, runIn, USER_PATH } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { createDatabase } from '../../support/postgres.ts';
import { execute } from '../../support/process.ts';
import { withTestServer } from '../../support/time-skipping-executable.ts';

interface ExistingProject {
  /** A folder in `projects`. It also gets the files of `projects/shared`. */
  readonly name: string;
  readonly install: (project: Project, tarball: string) => Promise<unknown>;
  /** What its `npm test` prints after a success. */
  readonly passes: RegExp;
}

/** Adds the packed library to a user's project, and runs that project's own build and tests. */
export function describeProject(title: string, { name, install, passes }: ExistingProject): void {
  describe(`@order-saga/core, added to ${title},`, function () {
    this.timeout(300_000);
    this.bail(true);
    let project: Project;

    before(async () => {
      project = await createProject();
      for (const part of ['shared', name]) {
        await cp(join(import.meta.dirname, 'projects', part), project.folder, { recursive: true });
      }
    });
    after(() => project.remove());

    it('installs', async () => install(project, await packCurrent('core', project.folder)));

    it("uses the project's own copy of the SDK", () => {
      const own = createRequire(join(project.folder, 'package.json'));
      const sdkOf = (user: string): string[] =>
        ['activity', 'common'].map((part) =>
          createRequire(own.resolve(`${user}/package.json`)).resolve(`@temporalio/${part}`),
        );

      assert.deepEqual(sdkOf('@order-saga/core'), sdkOf('@temporalio/worker'));
    });

    it('compiles with declarations', () => runIn(project.folder, 'npm', 'run', 'build'));

    it('runs a saga, passes the test kit under time skipping, and exits', async () => {
      const database = await createDatabase('payment');
      const env = { ...process.env, PATH: USER_PATH, NO_COLOR: '1', DATABASE_URL: database.url };

      const { output } = await withTestServer((path) =>
        execute('npm', ['test'], { cwd: project.folder, env: { ...env, TEST_SERVER: path } }),
      ).finally(database.drop);

      assert.match(output, passes);
    });
  });
}
