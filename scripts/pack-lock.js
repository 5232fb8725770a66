/**
 * `add` before `npm pack` and `remove` after it. npm never packs package-lock.json, so the app's tarball gets copies.
 * They must not stay in a checkout, where npm would use npm-shrinkwrap.json instead of the original.
 */
import { copyFileSync, rmSync } from 'node:fs';
import process from 'node:process';
import { URL } from 'node:url';

// 0.2.0 shipped the second name, but npm 12 does not pack it.
for (const name of ['dependency-lock.json', 'npm-shrinkwrap.json']) {
  const copy = new URL(`../${name}`, import.meta.url);
  if (process.argv[2] === 'add')
    copyFileSync(new URL('../package-lock.json', import.meta.url), copy);
  else rmSync(copy, { force: true });
}
