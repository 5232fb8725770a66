import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export function editFiles(
  folder: string,
  suffix: string,
  edit: (text: string, path: string) => string,
): void {
  for (const file of filesOf(folder, suffix)) {
    const path = join(folder, file);
    writeFileSync(path, edit(readFileSync(path, 'utf8'), path));
  }
}

export function filesOf(folder: string, suffix: string): string[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return files.filter((file) => file.endsWith(suffix));
}
