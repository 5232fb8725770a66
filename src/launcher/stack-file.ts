import { readFile, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';

/** The processes, in shutdown order: a caller stops before the process that it calls. */
export const PROCESSES = ['api', 'worker', 'payment', 'inventory', 'temporal', 'postgres'] as const;
export type ProcessName = (typeof PROCESSES)[number];

export interface ProcessEntry {
  readonly pid: number;
  readonly url?: string;
}

/** The contents of `DATA_DIR/stack.json`, which describes a running stack. */
export interface Stack {
  readonly launcher: { readonly pid: number };
  /** The folder that the file was written for. A copy in another folder describes another stack's processes. */
  readonly dataDir: string;
  /** The folder of the embedded Postgres cluster, which may be outside the data folder. */
  readonly postgresFolder?: string;
  readonly roles: Readonly<Partial<Record<ProcessName, ProcessEntry>>>;
  /** The variables that another process, such as `order-saga start worker`, needs to join the stack. */
  readonly env: Readonly<Record<string, string>>;
}

export function stackFile(dataDir: string): string {
  return join(dataDir, 'stack.json');
}

/** Reads the data folder's stack.json. Undefined if the file is missing, damaged, or copied from another folder. */
export async function readStack(dataDir: string): Promise<Stack | undefined> {
  try {
    const stack = JSON.parse(await readFile(stackFile(dataDir), 'utf8')) as Stack;
    return stack.dataDir === dataDir ? stack : undefined;
  } catch {
    return undefined;
  }
}

/** Reads the stack like `readStack`, for a path that may be relative or contain symlinks. */
export async function findStack(folder: string): Promise<Stack | undefined> {
  const path = resolve(folder);
  return readStack(await realpath(path).catch(() => path));
}

/** Replaces the file atomically, because others poll it. Only its owner can read it: it holds tokens and passwords. */
export async function writeStack(stack: Stack): Promise<void> {
  const path = stackFile(stack.dataDir);
  const fresh = `${path}.${process.pid}`;
  await writeFile(fresh, `${JSON.stringify(stack, undefined, 2)}\n`, { mode: 0o600 });
  await rename(fresh, path);
}

export async function removeStack(dataDir: string): Promise<void> {
  await rm(stackFile(dataDir), { force: true });
}
