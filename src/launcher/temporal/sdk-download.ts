/**
 * A program that makes the SDK download its Temporal CLI into a folder.
 *
 * The SDK downloads only to start a server. With `--help` that start fails, so no server can be left behind.
 * Arguments: folder, version. Exit code 0 means that `<folder>/temporal-<version>` exists.
 */
import { join } from 'node:path';
import { TestWorkflowEnvironment } from '@temporalio/testing';
import { DefaultLogger, Runtime } from '@temporalio/worker';
import { reasonOf } from '../../util/reason-of.ts';
import { exists } from '../exists.ts';

const [, , downloadDir = '', version = ''] = process.argv;
Runtime.install({ logger: new DefaultLogger('ERROR') });
try {
  const environment = await TestWorkflowEnvironment.createLocal({
    server: {
      // The SDK downloads the file again after the TTL, but a pinned version never changes.
      executable: { type: 'cached-download', downloadDir, version, ttl: '10000 days' },
      extraArgs: ['--help'],
      // It counts from the end of the download.
      startupTimeout: 1,
    },
  });
  await environment.teardown();
} catch (error) {
  if (!(await exists(join(downloadDir, `temporal-${version}`)))) {
    process.stderr.write(`${reasonOf(error)}\n`);
    process.exitCode = 1;
  }
}
