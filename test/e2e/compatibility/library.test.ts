import assert from 'node:assert/strict';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import ENTRY_POINTS from '../../../src/saga/entry-points.json' with { type: 'json' };
import { built, ROOT } from '../../support/build.ts';
import { runIn } from '../../support/packages.ts';
import type { LibraryProject } from '../upgrade/library-project.ts';
import { LAST_RELEASE } from '../upgrade/released-build.ts';
import { documentedValues } from './documented-values.ts';
import { lostFacts } from './facts.ts';
import { assertOnlyIntended, releasedFacts } from './last-release.ts';
import { libraryTypes, projectWithPackages } from './library-types.ts';
import type { LibraryTypes } from './library-types.ts';

/** The programs that the manual shows. */
const EXAMPLES = ['examples/subscription', 'examples/payment-adapter', 'examples/trip'];

/** The tags, and a sample of the flags, members and helpers that only the library and the app use. */
const INTERNAL =
  /@internal|@deprecated|\b(?:isLevel5|LegacyWorkflows|recall|recalled|restoreRows|takeUntouched|SagaRuntime|sagaOptionsOf)\b/g;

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

  it('export exactly the values in the tables of the library’s manual', async () => {
    const documented = documentedValues(await readFile(join(ROOT, 'docs/library.md'), 'utf8'));
    const typed = current.exports
      .filter(({ fact, kind }) => fact.startsWith('@order-saga/core') && kind === 'value')
      .map(({ fact }) => fact.replace(' exports the value', ''));
    const entries = ENTRY_POINTS.map((name) => `@order-saga/core/${name}`.replace('/client', ''));
    const script = `for (const entry of ${JSON.stringify(entries)})
      for (const name of Object.keys(require(entry))) console.log(entry, name);`;
    const loaded = await runIn(
      project.folder,
      process.execPath,
      '--input-type=commonjs',
      '-e',
      script,
    );

    assert.ok(documented.includes('@order-saga/core bindSaga'));
    assert.deepEqual(typed.sort(), documented);
    assert.deepEqual(loaded.trim().split('\n').sort(), documented);
  });

  it('have no internal name and no tag for one in the library’s types', async () => {
    const dist = join(project.folder, 'node_modules/@order-saga/core/dist');
    const files = await readdir(dist, { recursive: true });
    const types = files.filter((file) => file.endsWith('.d.ts'));
    const texts = await Promise.all(types.map((file) => readFile(join(dist, file), 'utf8')));

    assert.match(texts.join(), /\bbindSaga\b/);
    assert.deepEqual(texts.join().match(INTERNAL), null);
    assert.ok(!files.includes(join('saga', 'internal')));
  });

  it('show only the public members of a bound saga, a bound workflow and a store', () => {
    const membersOf = (type: string): string[] =>
      current.exports.flatMap(({ name }) => name.split(`${type}.`)[1] ?? []).sort();
    const bound = ['definition', 'isRepeat', 'options', 'submit'];
    const ofSaga = ['cancel', 'list', 'needingAttention', 'read', 'signalOperator', 'wake'];

    assert.deepEqual(membersOf('BoundSaga'), [...bound, ...ofSaga].sort());
    assert.deepEqual(membersOf('BoundWorkflow'), bound);
    assert.deepEqual(membersOf('SagaStore'), ['pool']);
  });

  it('reject the store of a saga with another input', async () => {
    const file = join(project.folder, 'stores.ts');
    await writeFile(
      file,
      `import type { SagaStore } from '@order-saga/core/postgres';
      declare const trips: SagaStore<{ city: string }>;
      export const anyInput: SagaStore = trips;
      export const payouts: SagaStore<{ cents: number }> = trips;`,
    );

    const errors = libraryTypes(project.folder).errors.filter((line) => line.startsWith('stores'));
    await rm(file);

    assert.equal(errors.length, 1);
    assert.match(errors[0]!, /'cents' is missing/);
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
