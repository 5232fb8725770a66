/** `add` before `npm pack` and `remove` after it. npm never packs package-lock.json, so the app's tarball gets a copy. */
import { copyFileSync, rmSync } from 'node:fs';
import process from 'node:process';
import { URL } from 'node:url';

const copy = new URL('../dependency-lock.json', import.meta.url);
if (process.argv[2] === 'add') copyFileSync(new URL('../package-lock.json', import.meta.url), copy);
else rmSync(copy, { force: true });
