/**
 * `add` before `npm pack` and `remove` after it. npm never packs package-lock.json, so the app's tarball gets a copy
 * named npm-shrinkwrap.json. The copy must not stay in a checkout, where npm would use it instead of the original.
 */
import { copyFileSync, rmSync } from 'node:fs';
import process from 'node:process';
import { URL } from 'node:url';

const copy = new URL('../npm-shrinkwrap.json', import.meta.url);

if (process.argv[2] === 'add') copyFileSync(new URL('../package-lock.json', import.meta.url), copy);
else rmSync(copy, { force: true });
