import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { built, ROOT } from '../../support/build.js';
import { runIn } from '../../support/packages.js';
import type { LibraryProject } from '../upgrade/library-project.js';
import { LAST_RELEASE } from '../upgrade/released-build.js';
import { lostFacts } from './facts.js';
import { assertOnlyIntended, releasedFacts } from './last-release.js';
import { libraryTypes, projectWithPackages } from './library-types.js';
import type { LibraryTypes } from './library-types.js';

/** The programs that the manual shows. */
const EXAMPLES = ['examples/subscription', 'examples/payment-adapter', 'examples/trip'];

const lostExports = ({ exports }: LibraryTypes): string[] =>
  lostFacts(
    releasedFacts().exports,
    exports.map(({ fact }) => fact),
  );

describe('the packed packages', function () {
  this.timeout(300_000); // packs two packages, and runs the compiler
  let project: LibraryProject;
  let current: LibraryTypes;

  before(async () => {
    await built();
    project = await projectWithPackages();
    const archive = join(project.folder, 'examples.tar');
    await runIn(ROOT, 'git', 'archive', '--output', archive, LAST_RELEASE.commit, ...EXAMPLES);
    await runIn(project.folder, 'tar', '-xf', archive);
    await cp(
      join(import.meta.dirname, 'documented-api.ts'),
      join(project.folder, 'documented-api.ts'),
    );
    current = libraryTypes(project.folder);
  });
  after(() => project.remove());

  it('keep each name of the last release’s manual, apart from the intended breaks', () => {
    assert.ok(releasedFacts().exports.includes('@order-saga/core exports the value bindSaga'));
    assertOnlyIntended('exports', lostExports(current));
  });

  it('compile the last release’s programs, apart from the intended breaks', () => {
    assertOnlyIntended('programs', current.errors);
  });

  it('ship every declaration that their types need', () => {
    assert.deepEqual(current.packageErrors, []);
  });

  it('have no value of the library that is neither internal nor in its manual', async () => {
    const manual = await readFile(join(ROOT, 'docs/library.md'), 'utf8');
    const values = current.exports
      .filter(({ fact, kind }) => fact.startsWith('@order-saga/core') && kind === 'value')
      .filter(({ tags }) => !tags.includes('internal'))
      .map(({ name }) => name);

    assert.ok(values.includes('bindSaga'));
    assert.deepEqual(
      values.filter((name) => !manual.includes(`\`${name}\``)),
      [],
    );
  });

  it('fail the check without a value, a type, an entry point or an option', async () => {
    const edit = async (file: string, from: RegExp, to: string): Promise<void> => {
      const path = join(project.folder, 'node_modules/@order-saga/core', file);
      const text = await readFile(path, 'utf8');
      assert.match(text, from);
      await writeFile(path, text.replace(from, to));
    };
    await edit('dist/saga/client/index.d.ts', /export (?=\{[^}]*\bpurgeOnce\b)/, 'export type ');
    await edit('dist/saga/postgres/index.d.ts', /\bNotMigrated\b/, 'NotMigrated as Unmigrated');
    await edit('package.json', /"\.\/testing":/, '"./kit":');
    await edit('dist/saga/worker/index.d.ts', /\bschedules\?/, 'timers?');

    const broken = libraryTypes(project.folder);

    const lost = lostExports(broken);
    for (const fact of [
      '@order-saga/core exports the value purgeOnce',
      '@order-saga/core/postgres exports the type NotMigrated',
      '@order-saga/core/testing exports the value createTestKit',
      '@order-saga/core/worker exports the member SagaPluginOptions.schedules',
    ])
      assert.ok(lost.includes(fact), fact);
    assert.match(broken.errors.join('\n'), /^documented-api\.ts: .*'schedules'/m);
  });
});
