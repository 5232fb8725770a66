import { execFile, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { freePort } from '../../src/platform/http/free-port.js';
import { answers } from '../../src/launcher/ports.js';
import { classPathOf } from './class-path.js';
import { until } from './until.js';

const execute = promisify(execFile);

const MAIN_CLASS = 'io.temporal.testserver.TestServer';

let wrapper: Promise<string> | undefined;
let folder: string | undefined;

/**
 * The SDK's own time-skipping test server: its download, otherwise the same server from Maven Central. Its
 * maintainers mean to retire it, so only a marked subset of the tests runs on it beside the dev server.
 *
 * One environment is one server, whose clock all its workflows share; tear it down after the test.
 *
 * @throws Error that says what to install, where neither can be had: such a test fails, it is never skipped.
 */
export async function createTimeSkippingEnvironment(): Promise<TestWorkflowEnvironment> {
  const failures: string[] = [];
  if (wrapper === undefined) {
    try {
      return await TestWorkflowEnvironment.createTimeSkipping();
    } catch (error) {
      failures.push(`the SDK's download: ${messageOf(error)}`);
    }
  }
  try {
    wrapper ??= writeWrapper();
    return await joinServer(await wrapper);
  } catch (error) {
    failures.push(`Maven Central: ${messageOf(error)}`);
  }
  throw new Error(
    [
      'No time-skipping test server to run this test on. Tried:',
      ...failures.map((line) => `  - ${line}`),
      "Let this machine reach the Temporal SDK's download site, or install Java 11 or newer and Maven.",
    ].join('\n'),
  );
}

/**
 * Starts the server and has the SDK join it. By itself it would give it five seconds to listen, too few for Java on a
 * busy machine; so what it starts, with the port as its only argument, does nothing.
 */
async function joinServer(path: string): Promise<TestWorkflowEnvironment> {
  const port = await freePort();
  const server = spawn(path, [String(port)], { stdio: 'ignore' });
  try {
    await until(async () => {
      if (server.exitCode !== null) throw new Error(`it ended with ${server.exitCode}`);
      return answers(port);
    });
    const idle = { type: 'existing-path', path: '/bin/sleep' } as const;
    const environment = await TestWorkflowEnvironment.createTimeSkipping({
      server: { port, executable: idle },
    });
    const teardown = environment.teardown.bind(environment);
    environment.teardown = async () => {
      await teardown();
      server.kill();
    };
    return environment;
  } catch (error) {
    server.kill();
    throw error;
  }
}

export async function removeTestServer(): Promise<void> {
  if (folder !== undefined) await rm(folder, { recursive: true, force: true });
}

/** Resolves the pinned jars and makes of them the one executable that the SDK wants, called with the port. */
async function writeWrapper(): Promise<string> {
  folder = await mkdtemp(join(tmpdir(), 'order-saga-test-server-'));
  const pom = fileURLToPath(new URL('./test-server/pom.xml', import.meta.url));
  await execute('java', ['-version']);
  const classPath = await classPathOf(pom, folder);
  const path = join(folder, 'temporal-test-server');
  const quoted = classPath.replaceAll("'", "'\\''");
  const script = `#!/bin/sh\nexec java -cp '${quoted}' ${MAIN_CLASS} "$@"\n`;
  await writeFile(path, script, { mode: 0o700 });
  return path;
}

function messageOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).split('\n')[0] ?? '';
}
