import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { temporaryFolder } from './cleanup.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { acceptsConnections } from '../../src/launcher/ports.ts';
import { classPathOf } from './class-path.ts';
import { execute, startProcess } from './process.ts';

const MAIN_CLASS = 'io.temporal.testserver.TestServer';

let wrapper: Promise<string> | undefined;

/**
 * Starts the SDK's time-skipping test server, from the SDK's download or else from Maven Central. Its
 * maintainers plan to retire it, so only a few tests use it.
 *
 * All workflows of one environment share its clock. Tear it down after the test.
 *
 * @throws Error that says what to install, if neither source is available.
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
      "Let this machine reach the Temporal SDK's download site, or install Java 25 and Maven.",
    ].join('\n'),
  );
}

/**
 * Starts the server and connects the SDK to it. The SDK would wait only five seconds for it, too little for Java on
 * a busy machine. So the SDK gets `sleep` as its executable.
 */
async function joinServer(path: string): Promise<TestWorkflowEnvironment> {
  const port = await freePort();
  const server = startProcess(path, [String(port)]);
  try {
    await server.waitUntil(() => acceptsConnections(port));
    const idle = { type: 'existing-path', path: '/bin/sleep' } as const;
    const environment = await TestWorkflowEnvironment.createTimeSkipping({
      server: { port, executable: idle },
    });
    const teardown = environment.teardown.bind(environment);
    environment.teardown = async () => {
      await teardown();
      await server.stop();
    };
    return environment;
  } catch (error) {
    await server.stop();
    throw error;
  }
}

/** Resolves the pinned jars, and writes a script that starts the server on the port in its argument. */
async function writeWrapper(): Promise<string> {
  const folder = temporaryFolder('test-server');
  const pom = join(import.meta.dirname, 'test-server/pom.xml');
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
