/** The random tokens of a stack that gets no demo tokens. They stay in its data folder, so a restart keeps them. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseConfig } from '../platform/config/config.ts';
import { DEMO_OPERATOR, DEMO_TENANT } from '../platform/config/demo-tokens.ts';
import { mintToken } from '../platform/tokens/tokens.ts';
import type { StackSettings } from './environment.ts';
import { exists } from './exists.ts';
import { writeSecret } from './secret-file.ts';

const KINDS = [
  ['API_KEYS', DEMO_TENANT.name, 'tenant-token'],
  ['OPERATOR_KEYS', DEMO_OPERATOR.name, 'operator-token'],
] as const;

/** Gives each unset variable a token. Call it under the folder's lock. */
export async function withOwnTokens<S extends StackSettings>(settings: S): Promise<S> {
  const env = { ...settings.env };
  const tokenFiles: Record<string, string> = {};
  for (const [variable, name, file] of KINDS) {
    if (env[variable] !== undefined) continue;
    const path = join(settings.dataDir, file);
    env[variable] = `${name}:${await tokenIn(path)}`;
    tokenFiles[variable] = path;
  }
  return { ...settings, env, config: parseConfig(env), tokenFiles };
}

async function tokenIn(path: string): Promise<string> {
  if (!(await exists(path))) await writeSecret(path, mintToken());
  return (await readFile(path, 'utf8')).trim();
}
