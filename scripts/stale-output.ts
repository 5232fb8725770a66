import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

const dist = join(import.meta.dirname, '../dist');

/** Removes the compiler's output for deleted sources, which `npm pack` would ship. Only that output has a `.map` file. */
export async function removeStaleOutput(): Promise<void> {
  for (const file of await readdir(dist, { recursive: true })) {
    const name = /^(.*)\.js\.map$/.exec(file)?.[1];
    if (name === undefined || existsSync(join(dist, '../src', `${name}.ts`))) continue;
    for (const end of ['.js', '.js.map']) await rm(join(dist, name + end), { force: true });
  }
}
