import { existsSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';
import type { Browser } from 'playwright-core';
import { temporaryFolder } from '../support/cleanup.js';
import { execute } from '../support/process.js';

/** The headless shell comes first: it renders the same pages with half the work. */
const NAMES = [
  'chromium-headless-shell',
  'chromium',
  'chromium-browser',
  'google-chrome',
  'google-chrome-stable',
];

const UNPACK = `
  import chromium from '@sparticuz/chromium';
  process.stdout.write(await chromium.executablePath());`;

/** Starts the installed Chromium. Without one, it uses an npm package's headless shell, which needs Linux on x64. */
export async function startBrowser(): Promise<Browser> {
  const found = findChromium();
  if (found === undefined) return startPackaged();
  return chromium.launch({
    executablePath: found,
    // Chromium's sandbox does not run as root, and CI often does.
    chromiumSandbox: process.getuid?.() !== 0,
    args: ['--disable-dev-shm-usage'],
  });
}

function findChromium(): string | undefined {
  const named = process.env['CHROMIUM_PATH'];
  if (named !== undefined) return named;
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find((path) =>
    existsSync(path),
  );
}

/** @throws Error with installation advice if the packaged browser does not support this platform. */
async function startPackaged(): Promise<Browser> {
  if (process.platform !== 'linux' || process.arch !== 'x64') {
    throw new Error(
      'The support console is tested in Chromium, and there is none in PATH. Install it, or name a Chromium or Chrome in ' +
        'CHROMIUM_PATH.',
    );
  }
  // Unpacking takes about two seconds. It is not cached, because a killed run could leave an incomplete copy.
  const folder = temporaryFolder('chromium');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const { stdout } = await execute(process.execPath, ['--input-type=module', '--eval', UNPACK], {
    cwd: fileURLToPath(new URL('../..', import.meta.url)),
    // On AWS Lambda, the package also unpacks the shared libraries that a bare machine lacks.
    env: { ...process.env, TMPDIR: folder, AWS_EXECUTION_ENV: 'AWS_Lambda_nodejs20.x' },
  });
  // The package's fonts.conf always looks in /tmp. Without fonts, no text is drawn.
  const fonts = join(folder, 'fonts');
  const fontConfig = `<fontconfig><dir>${fonts}</dir><cachedir>${fonts}/cache</cachedir></fontconfig>`;
  await writeFile(join(fonts, 'fonts.conf'), fontConfig);
  return chromium.launch({
    executablePath: stdout,
    // The package lacks the sandbox helper. The browser loads only our own pages.
    chromiumSandbox: false,
    args: ['--disable-dev-shm-usage'],
    env: {
      ...(process.env as Record<string, string>),
      LD_LIBRARY_PATH: join(folder, 'al2023', 'lib'),
      FONTCONFIG_PATH: fonts,
    },
  });
}
