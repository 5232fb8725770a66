import { readFileSync } from 'node:fs';

const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');

/** This release, as `package.json` names it. */
export const VERSION: string = (JSON.parse(manifest) as { readonly version: string }).version;
