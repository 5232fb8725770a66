import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { built, ROOT } from '../../support/build.js';
import { addPackage, libraryProject, TRIPS } from '../upgrade/library-project.js';
import type { LibraryProject } from '../upgrade/library-project.js';
import {
  BUILD_TIMEOUT_MS,
  CLIENT_RELEASES,
  LIBRARY_RELEASES,
  releasedBuild,
} from '../upgrade/released-build.js';
import { lostFacts } from './facts.js';
import { libraryTypes } from './library-types.js';
import type { LibraryTypes } from './library-types.js';

for (const release of LIBRARY_RELEASES) {
  describe(`compatibility with the library of ${release.commit}`, () => {
    const projects: LibraryProject[] = [];
    let released: LibraryTypes;
    let current: LibraryTypes;
    let folder: string;

    before(async function () {
      this.timeout(BUILD_TIMEOUT_MS);
      const [root] = await Promise.all([releasedBuild(release), built()]);
      const programs = [
        join(root, 'examples/subscription'),
        join(root, 'examples/payment-adapter'),
        join(import.meta.dirname, 'documented-api.ts'),
        TRIPS,
        ...(release.level >= 3 ? [join(root, 'examples/trip')] : []),
      ];
      const projectOn = async (build: string): Promise<string> => {
        const project = await libraryProject(build);
        projects.push(project);
        if (CLIENT_RELEASES.includes(release)) await addPackage(project.folder, build, 'client');
        for (const program of programs)
          await cp(program, join(project.folder, basename(program)), { recursive: true });
        return project.folder;
      };
      const folders = await Promise.all([projectOn(root), projectOn(ROOT)]);
      folder = folders[1];
      released = libraryTypes(folders[0]);
      current = libraryTypes(folder);
    });
    after(() => Promise.all(projects.map(({ remove }) => remove())));

    it('keeps every value, type and member of every entry point', () => {
      assert.ok(released.exports.includes('order-saga/payment-adapter exports the type Provider'));
      assert.deepEqual(lostFacts(released.exports, current.exports), []);
    });

    it('compiles the programs that compiled against the release', () => {
      assert.deepEqual(released.errors, []);
      assert.deepEqual(current.errors, []);
    });

    it('ships every declaration that its types need', () => {
      assert.deepEqual(current.packageErrors, []);
    });

    it('has an editor strike out the internal names only', () => {
      const names = ['bindSaga', 'BoundSaga.submit', 'borrow', 'BoundSaga.restoreRows'];

      assert.deepEqual(
        names.filter((name) => current.deprecated.includes(name)),
        ['borrow', 'BoundSaga.restoreRows'],
      );
    });

    it('notices a removed value, type, entry point and option', async () => {
      const edit = async (file: string, from: RegExp, to: string): Promise<void> => {
        const path = join(folder, 'node_modules/@order-saga/core', file);
        const text = await readFile(path, 'utf8');
        assert.match(text, from);
        await writeFile(path, text.replace(from, to));
      };
      await edit(
        'dist/saga/client/index.d.ts',
        /export (?=\{[^}]*\bfingerprint\b)/,
        'export type ',
      );
      await edit('dist/saga/postgres/index.d.ts', /\bOutcomeFeed\b/, 'OutcomeFeed as Feed');
      await edit('package.json', /"\.\/testing":/, '"./kit":');
      await edit('dist/saga/worker/index.d.ts', /\breconcileSeconds\?/, 'everySeconds?');

      const broken = libraryTypes(folder);

      const lost = lostFacts(released.exports, broken.exports);
      for (const fact of [
        '@order-saga/core exports the value fingerprint',
        '@order-saga/core/postgres exports the type OutcomeFeed',
        '@order-saga/core/testing exports the value createTestKit',
        '@order-saga/core/worker exports the member SagaPluginOptions.reconcileSeconds',
      ])
        assert.ok(lost.includes(fact), fact);
      assert.match(broken.errors.join('\n'), /^documented-api\.ts: .*'reconcileSeconds'/m);
    });
  });
}
