import { execFile, spawn } from 'node:child_process';
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { promisify } from 'node:util';

/** Runs a program to its end. Its error has the command and all of standard error. */
export const execute = promisify(execFile);

/**
 * Runs a program without standard input, so that it cannot wait at a prompt. Resolves to its standard output.
 *
 * @param failure begins the one-line error, which ends with the last line of standard error.
 */
export function run(
  [command = '', ...args]: readonly string[],
  failure: string,
  options: SpawnOptions = {},
): Promise<string> & { readonly child: ChildProcess } {
  const child = spawn(command, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  const result = new Promise<string>((resolve, reject) => {
    let output = '';
    let errors = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()));
    child.once('error', reject);
    child.once('close', (code, signal) => {
      if (code === 0) resolve(output);
      else {
        const last = errors.trim().split('\n').at(-1) ?? '';
        reject(new Error(`${failure} (${signal ?? `exit ${code ?? '?'}`})${last && `: ${last}`}`));
      }
    });
  });
  return Object.assign(result, { child });
}

export async function isExecutable(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    return (await stat(path)).isFile();
  } catch {
    return false;
  }
}
