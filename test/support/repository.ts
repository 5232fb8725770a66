import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './build.ts';

/** What installs, builds, editors and file managers leave in a folder. */
const NOT_OURS = /^(\..*|node_modules|dist|package-lock\.json|.*\.(log|tgz))$/;

/** The project's files below a folder, as paths from the root. It needs no git, which a source archive lacks. */
export function filesBelow(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => !NOT_OURS.test(name))
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      return entry.isDirectory() ? filesBelow(path) : [path];
    });
}
