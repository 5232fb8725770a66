import { mkdir, readFile, writeFile } from 'node:fs/promises';

/** Leaves a current file alone, because a running process may be reading it. */
export async function writeIfChanged(file: URL, text: string): Promise<void> {
  if ((await readFile(file, 'utf8').catch(() => undefined)) === text) return;
  await mkdir(new URL('.', file), { recursive: true });
  await writeFile(file, text);
}
