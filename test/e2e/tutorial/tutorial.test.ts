import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { removeFolders, stackEnvironment } from '../../support/launched-stack.ts';
import { commitCheckout, createProject, USER_PATH } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import type { TestProcess } from '../../support/process.ts';
import { openShell } from '../../support/shell.ts';
import { withTestServer } from '../../support/time-skipping-executable.ts';
import { openTerminal, openTutorial, stop } from './reader.ts';

// Each test depends on the previous one.
describe('tutorial.md, pasted into an empty folder,', function () {
  this.timeout(400_000);
  this.bail(true);
  const { take, left } = openTutorial('docs/tutorial.md');
  const running: TestProcess[] = [];
  let project: Project;
  let cwd: string;
  let env: NodeJS.ProcessEnv;
  let port: string;

  const paste = (expected: RegExp, more = {}): Promise<string> =>
    openShell({}, { ...env, ...more }).paste(take(expected).replaceAll(':4000', `:${port}`), {
      cwd,
    });

  async function begin(expected: RegExp, says: string, more = {}): Promise<void> {
    const terminal = openTerminal(take(expected), cwd, { ...env, ...more });
    running.unshift(terminal);
    await terminal.prints(says);
  }

  before(async () => {
    const { DATA_DIR, ...stack } = await stackEnvironment();
    // The stack keeps its data in the clone, as a reader's does.
    await removeFolders({ DATA_DIR });
    project = await createProject();
    cwd = project.folder;
    await rm(join(cwd, 'package.json'));
    const url = await commitCheckout(join(cwd, 'origin'));
    env = {
      ...process.env,
      ...stack,
      HOME: process.env['HOME'],
      PATH: USER_PATH,
      ORDER_SAGA: url.replace('git+', ''),
    };
    port = String(await freePort());
  });
  after(async () => {
    for (const terminal of running) await stop(terminal);
    await removeFolders({ DATA_DIR: join(project.folder, 'order-saga', '.data') });
    await project.remove();
  });

  it('packs the library from a git URL, and starts the servers', async () => {
    assert.match(await paste(/git clone/), /order-saga-core-.*\.tgz\n$/);
    await begin(/npm start/, 'Order Saga runs.');
  });

  it('builds the project', async () => {
    await paste(/^mkdir subscription/);
    cwd = join(cwd, 'subscription');
    for (const block of [
      /package\.json/,
      /npm install/,
      /database/,
      /activities/,
      /workflows/,
      /worker\.ts/,
      /server/,
    ]) {
      await paste(block);
    }
    await begin(/npm start/, 'Listening on', { PORT: port });
  });

  it('subscribes once, and compensates a second subscription', async () => {
    assert.match(await paste(/ada-1/), /^(\{"id":"[\w-]+","status":"confirmed"\})\1$/);
    assert.match(await paste(/ada-2/), /"reason":"email-taken"/);
  });

  it('confirms a waiting subscription after its approval', async () => {
    assert.match(await paste(/approvals/), /"status":"confirmed"/);
  });

  it('passes the test kit, which finds the planted mistake', async () => {
    await paste(/saga\.test\.ts/);

    assert.match(await paste(/npm test/), /pass 56\n.* fail 0\n/);
    assert.match(
      await paste(/Math\.random/),
      /step "payment" doubled its effect: the step ignores its key/,
    );
    await paste(/^mv /);
  });

  it("skips a day's wait and a vendor's outage, with a readable log", async () => {
    await paste(/wait\.test\.ts/);

    const output = await withTestServer((path) => paste(/test:wait/, { TEST_SERVER: path }));

    assert.match(output, /pass 2\n.* fail 0\n/);
    assert.equal(output.match(/The vendor is down/g)?.length, 1);
    assert.deepEqual(left(), []);
  });
});
