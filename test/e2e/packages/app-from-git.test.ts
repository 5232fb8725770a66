import { join } from 'node:path';
import { commitCheckout, createProject } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { itRunsAsInstalled } from './installed-app.ts';

describe('the app, installed from a git URL,', function () {
  this.timeout(600_000); // npm installs the development dependencies and builds
  let project: Project;

  before(async () => {
    project = await createProject();
    await project.install('--allow-git=root', await commitCheckout(join(project.folder, 'origin')));
  });

  itRunsAsInstalled(() => project);

  after(() => project.remove());
});
