import assert from 'node:assert/strict';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { built, ROOT } from '../../support/build.js';
import { createProject, lintTarball, packApp } from '../../support/packages.js';
import type { Project } from '../../support/packages.js';
import { itRunsAsInstalled } from './installed-app.js';

describe('the app, installed from its tarball without install scripts,', function () {
  this.timeout(600_000); // downloads every dependency on a fresh machine
  let project: Project;
  let tarball: string;
  let beforePacking: readonly string[];

  before(async () => {
    project = await createProject();
    await built();
    beforePacking = builtFiles();
    for (const file of ['deleted.js', 'deleted.js.map'])
      writeFileSync(join(ROOT, 'dist', file), '');
    tarball = await packApp(project.folder);
    await project.install(tarball, '--ignore-scripts');
  });

  it('passes publint and arethetypeswrong', () => lintTarball(tarball));

  it('was packed without rewriting the build, and without the output of a deleted source', () => {
    assert.deepEqual(builtFiles(), beforePacking);
    assert.ok(!existsSync(join(project.folder, 'node_modules/order-saga/dist/deleted.js')));
  });

  itRunsAsInstalled(() => project);

  after(() => project.remove());
});

/** Each file that a running stack may read, with the time of its last change. */
function builtFiles(): string[] {
  return readdirSync(join(ROOT, 'dist'), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.(js|css|html|svg)$/.test(file))
    .map((file) => `${file} ${statSync(join(ROOT, 'dist', file)).mtimeMs}`)
    .sort();
}
