/** Runs a copy of the storefront's server on a shop's stack, so that a test can edit its catalog. */
import assert from 'node:assert/strict';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { ROOT } from '../../support/build.ts';
import { temporaryFolder } from '../../support/cleanup.ts';
import { startProcess } from '../../support/process.ts';
import type { Shop } from './shop.ts';

export type Copy = Awaited<ReturnType<typeof startCopy>>;

export async function startCopy(shop: Shop) {
  const folder = temporaryFolder('storefront');
  const filter = (path: string) => basename(path) !== '.data';
  await cp(join(ROOT, 'examples/storefront'), folder, { recursive: true, filter });
  const env = {
    SHOP_PORT: String(await freePort()),
    ORDER_SAGA_URL: `http://127.0.0.1:${shop.env['PORT']!}`,
    ORDER_SAGA_TOKEN: 'demo-token',
  };

  async function start() {
    const started = startProcess(process.execPath, ['server.js'], { cwd: folder, env });
    await started.prints('The shop is open');
    return started;
  }

  let server = await start();
  return {
    url: `http://127.0.0.1:${env.SHOP_PORT}/`,
    /** Replaces a text in the catalog. */
    async restartWith(old: string, text: string): Promise<void> {
      const path = join(folder, 'catalog.js');
      const catalog = await readFile(path, 'utf8');
      assert.ok(catalog.includes(old), old);
      await server.stop();
      await writeFile(path, catalog.replace(old, text));
      server = await start();
    },
    async stop(): Promise<void> {
      await server.stop();
      await rm(folder, { recursive: true });
    },
  };
}
