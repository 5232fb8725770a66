import { spawn } from 'node:child_process';
import { ended } from './program.js';

/**
 * The version of a Temporal CLI, by its own word.
 *
 * @throws Error where it can't be run, or is something else.
 */
export async function versionOf(path: string): Promise<string> {
  const child = spawn(path, ['--version'], { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await ended(child, 'does not run');
  const version = /temporal version (\S+)/i.exec(output)?.[1];
  if (version === undefined) throw new Error('its --version names no Temporal CLI');
  return version;
}
