import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Mutant } from './mutant.ts';

const execute = promisify(execFile);

/** Large, and no mutant changes them. */
const LINKED = ['node_modules', '.cache'];

/** Copies the files that git does not ignore. All mutants share the copy, so that their builds are incremental. */
export async function copyProduct(root: string, folder: string): Promise<void> {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const { stdout } = await execute('git', args, { cwd: root });
  for (const file of stdout.split('\0')) {
    if (file === '' || LINKED.includes(file) || !existsSync(join(root, file))) continue;
    await cp(join(root, file), join(folder, file));
  }
  for (const name of LINKED) {
    await mkdir(join(root, name), { recursive: true });
    await symlink(join(root, name), join(folder, name));
  }
  await build(folder, 'The product');
}

/**
 * Applies a mutant to the copy, builds it, runs `act`, and restores the source.
 *
 * @throws Error if the mutant does not apply or does not compile.
 */
export async function withMutant<T>(
  { name, edits }: Mutant,
  folder: string,
  act: () => Promise<T>,
): Promise<T> {
  const originals = new Map<string, string>();
  try {
    for (const { file, find, replace } of edits) {
      const path = join(folder, file);
      const source = await readFile(path, 'utf8');
      if (!originals.has(path)) originals.set(path, source);
      const parts = source.split(find);
      if (parts.length !== 2)
        throw new Error(`${file} contains this ${parts.length - 1} times:\n${find}`);
      await writeFile(path, parts.join(replace));
    }
    await build(folder, `"${name}"`);
    return await act();
  } finally {
    for (const [path, source] of originals) await writeFile(path, source);
  }
}

async function build(folder: string, what: string): Promise<void> {
  await execute('npm', ['run', '--silent', 'build'], { cwd: folder }).catch((cause: unknown) => {
    const { stdout = '', stderr = '' } = cause as { stdout?: string; stderr?: string };
    throw new Error(`${what} does not build:\n${stdout}${stderr}`, { cause });
  });
}
