import { mkdir, rm, stat } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { scriptUrl } from '../entry-points.ts';
import { exists } from '../exists.ts';
import { isExecutable, run } from '../process/exec.ts';
import type { TemporalCliOptions } from './cli-options.ts';
import { CLI_VERSION } from './cli-pypi.ts';
import { withProgress } from './progress.ts';

/**
 * How long the SDK's download may take to begin. A blocked download usually fails at once, but a firewall that drops
 * packets would delay `npm start` for minutes. A download that has begun has no timeout.
 */
const SDK_DOWNLOAD_BEGINS_MS = 10_000;

/**
 * Finds an earlier download. The SDK's default folder is the system's temp folder, where any user could plant a file,
 * so a file counts only if it belongs to this user or root. The launcher's own downloads go to its cache folder.
 */
export async function cachedSdkDownload({ cacheDir }: TemporalCliOptions): Promise<string> {
  const kept = [
    join(cacheDir, `temporal-v${CLI_VERSION}`),
    join(tmpdir(), `temporal-v${CLI_VERSION}`),
    join(tmpdir(), `temporal-sdk-typescript-${sdkVersion()}`),
  ];
  for (const path of kept) if ((await isExecutable(path)) && (await isTrusted(path))) return path;
  throw new Error('none');
}

export async function cliFromSdk(options: TemporalCliOptions): Promise<string> {
  const { cacheDir, say } = options;
  await mkdir(cacheDir, { recursive: true });
  const download = options.sdkDownload ?? downloadBySdk;
  return withProgress("Temporal CLI: the SDK's download", cacheDir, say, () =>
    download(cacheDir, options.signal),
  );
}

/** Downloads in a child process, which can be killed, and which keeps the SDK's native runtime out of the launcher. */
export async function downloadBySdk(
  folder: string,
  signal?: AbortSignal,
  beginsWithinMs: number = SDK_DOWNLOAD_BEGINS_MS,
): Promise<string> {
  const script = fileURLToPath(scriptUrl('launcher/temporal/sdk-download'));
  const path = join(folder, `temporal-v${CLI_VERSION}`);
  const command = [process.execPath, ...process.execArgv, script, folder, `v${CLI_VERSION}`];
  const download = run(command, 'not reachable', { signal });
  const giveUp = setTimeout(() => {
    void hasBegun(path).then((begun) => {
      if (!begun) download.child.kill('SIGKILL');
    });
  }, beginsWithinMs);
  try {
    await download;
  } catch (error) {
    // The SDK would wait a minute for the killed download to finish.
    if (download.child.killed) await rm(`${path}.downloading`, { force: true });
    throw error;
  } finally {
    clearTimeout(giveUp);
  }
  return path;
}

/** The SDK renames the first file to the second, so this order cannot miss both. */
const hasBegun = async (path: string): Promise<boolean> =>
  (await exists(`${path}.downloading`)) || exists(path);

function sdkVersion(): string {
  const manifest: unknown = createRequire(import.meta.url)('@temporalio/testing/package.json');
  return (manifest as { version: string }).version;
}

async function isTrusted(path: string): Promise<boolean> {
  const { uid, mode } = await stat(path);
  return (uid === 0 || uid === userInfo().uid) && (mode & 0o022) === 0;
}
