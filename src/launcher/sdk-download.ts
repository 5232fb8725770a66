/**
 * A program that makes the SDK download its Temporal CLI into a folder.
 *
 * The SDK cannot download without starting a server, so a dev server runs briefly.
 * Arguments: folder, version. Exit code 0 means that `<folder>/temporal-<version>` exists.
 */
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { DefaultLogger, Runtime } from '@temporalio/worker';
import { reasonOf } from '../util/reason-of.js';

const [, , downloadDir = '', version = ''] = process.argv;
Runtime.install({ logger: new DefaultLogger('ERROR') });
try {
  const environment = await TestWorkflowEnvironment.createLocal({
    // The SDK downloads the file again after the TTL, but a pinned version never changes.
    server: {
      executable: { type: 'cached-download', downloadDir, version, ttl: '10000 days' },
    },
  });
  await environment.teardown();
} catch (error) {
  process.stderr.write(`${reasonOf(error)}\n`);
  process.exitCode = 1;
}
