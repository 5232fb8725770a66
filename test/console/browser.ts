import { execFile } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';
import type { Browser } from 'playwright-core';

/** The headless shell first: it draws the same pages for half the work. */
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

/** Starts a Chromium: the one of this machine, otherwise the headless shell of an npm package, for Linux on x64. */
export async function startBrowser(): Promise<Browser> {
  const found = findChromium();
  if (found === undefined) return startPackaged();
  return chromium.launch({
    executablePath: found,
    // Chromium's sandbox refuses root, whom CI often is.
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

/** @throws Error that says how to get a browser, where the packaged one is not made for this machine. */
async function startPackaged(): Promise<Browser> {
  if (process.platform !== 'linux' || process.arch !== 'x64') {
    throw new Error(
      'The support console is tested in Chromium, and there is none in PATH. Install it, or name a Chromium or Chrome in ' +
        'CHROMIUM_PATH.',
    );
  }
  // Unpacked anew each time, in some two seconds: a copy that a killed run left half-written would be taken for whole.
  const folder = await mkdtemp(join(tmpdir(), 'order-saga-chromium-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '--eval', UNPACK],
    {
      cwd: fileURLToPath(new URL('../..', import.meta.url)),
      // As on its home ground it then brings the libraries that a bare machine lacks.
      env: { ...process.env, TMPDIR: folder, AWS_EXECUTION_ENV: 'AWS_Lambda_nodejs20.x' },
    },
  );
  // Its own file of this name looks for the fonts in /tmp, wherever they were unpacked; without them no text is drawn.
  const fonts = join(folder, 'fonts');
  const whereFontsAre = `<fontconfig><dir>${fonts}</dir><cachedir>${fonts}/cache</cachedir></fontconfig>`;
  await writeFile(join(fonts, 'fonts.conf'), whereFontsAre);
  return chromium.launch({
    executablePath: stdout,
    // It comes without the helper that a sandbox needs; it sees our own pages only.
    chromiumSandbox: false,
    args: ['--disable-dev-shm-usage'],
    env: {
      ...(process.env as Record<string, string>),
      LD_LIBRARY_PATH: join(folder, 'al2023', 'lib'),
      FONTCONFIG_PATH: fonts,
    },
  });
}
