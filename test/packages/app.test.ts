import { createProject, lintTarball, packApp } from '../support/packages.js';
import type { Project } from '../support/packages.js';
import { itRunsAsInstalled } from './installed-app.js';

describe('the app, installed from its tarball without install scripts,', function () {
  this.timeout(600_000); // downloads every dependency on a fresh machine
  let project: Project;
  let tarball: string;

  before(async () => {
    project = await createProject();
    tarball = await packApp(project.folder);
    await project.install(tarball, '--ignore-scripts');
  });

  it('passes publint and arethetypeswrong', () => lintTarball(tarball));

  itRunsAsInstalled(() => project);

  after(() => project.remove());
});
