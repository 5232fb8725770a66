import { existsSync } from 'node:fs';
import { chmod, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { temporaryFolder } from './cleanup.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { acceptsConnections } from '../../src/launcher/ports.ts';
import { fileOfPackage, fileOfRenamedPackage } from './debian-package.ts';
import { startProcess } from './process.ts';

const LIBRARIES = {
  'libcares.so.2': ['libc-ares2', 'libcares2'],
  'libevent-2.1.so.7': ['libevent-2.1-7', 'libevent-2.1-7t64'],
} as const;

/** Debian's PgBouncer in front of a database, in transaction mode and otherwise with its defaults. */
export async function startPgBouncer(databaseUrl: string) {
  const program = await fileOfPackage('pgbouncer', (root) =>
    Promise.resolve([join(root, 'usr/sbin/pgbouncer')].find(existsSync)),
  );
  const libraries = await Promise.all(
    Object.entries(LIBRARIES).map(([file, names]) =>
      fileOfRenamedPackage(names, (root) => findLibrary(root, file)),
    ),
  );
  const url = new URL(databaseUrl);
  const port = await freePort();
  const folder = temporaryFolder('pgbouncer');
  await chmod(folder, 0o755);
  await writeFile(
    join(folder, 'users'),
    `"${url.username}" "${decodeURIComponent(url.password)}"\n`,
  );
  const settings = [
    ...['[databases]', `* = host=${url.hostname} port=${url.port}`, '[pgbouncer]'],
    ...['pool_mode = transaction', 'listen_addr = 127.0.0.1', `listen_port = ${port}`],
    ...['unix_socket_dir =', `auth_file = ${join(folder, 'users')}`],
  ];
  await writeFile(join(folder, 'pgbouncer.ini'), `${settings.join('\n')}\n`);
  const user = process.getuid?.() === 0 ? ['--user', 'nobody'] : [];
  const env = { LD_LIBRARY_PATH: libraries.map(dirname).join(':') };
  const server = startProcess(program, [...user, join(folder, 'pgbouncer.ini')], { env });
  await server.waitUntil(() => acceptsConnections(port));
  url.port = String(port);
  return {
    url: url.href,
    log: server.output,
    stop: async () => {
      await server.stop('SIGKILL');
      await rm(folder, { recursive: true });
    },
  };
}

async function findLibrary(root: string, file: string): Promise<string | undefined> {
  const folders = await readdir(join(root, 'usr/lib')).catch(() => []);
  return folders.map((folder) => join(root, 'usr/lib', folder, file)).find(existsSync);
}
