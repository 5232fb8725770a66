import assert from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { startShopServices } from '../../support/shop-services.ts';
import type { Behavior, ShopServices } from '../../support/shop-services.ts';
import { freeStackPorts } from '../../../src/launcher/ports.ts';
import { launchPayment } from '../../cli/lone-service.ts';
import { startAddedServices } from '../../support/added-steps.ts';
import { living, pidsOf, stackOf } from '../../support/launched-stack.ts';
import { runIn, USER_PATH } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { startProcess } from '../../support/process.ts';
import type { TestProcess } from '../../support/process.ts';
import { stopStack } from '../../support/stack.ts';
import { temporalCli } from '../../support/temporal-cli.ts';
import { apiClient } from '../../support/wire.ts';
import { itRunsTheJobsAfterCheckout } from './after-checkout.ts';
import packageJson from '../../../package.json' with { type: 'json' };

/** One user's session with the app that a `before` hook has installed into the project. */
export function itRunsAsInstalled(project: () => Project): void {
  let launcher: TestProcess | undefined;
  let api: string;
  let services: ShopServices | undefined;
  let behaviors: Record<string, Behavior> = {};
  let installed: readonly string[];

  const inProject = (...path: string[]): string => join(project().folder, ...path);
  const bin = (): string => inProject('node_modules/.bin/order-saga');
  const cli = (...args: string[]): Promise<string> => runIn(project().folder, bin(), ...args);
  const filesIn = async (folder: string): Promise<string[]> =>
    (await readdir(inProject(folder), { recursive: true })).sort();

  after(async () => {
    await services?.close();
    await launcher?.stop();
  });

  it('has its version, and no tests, sources or compiler', async () => {
    installed = await filesIn('node_modules');

    assert.equal(await cli('--version'), `${packageJson.version}\n`);
    assert.deepEqual(
      (await filesIn('node_modules/order-saga')).filter((file) =>
        /^(test|src|bench|hammer|dist\/tools\/build)\b|\.test\./.test(file),
      ),
      [],
    );
    assert.ok(!installed.includes('typescript') && !installed.includes('esbuild'));
  });

  it('starts the whole stack and serves the web page', async () => {
    await stopStack();
    const ports = await freeStackPorts();
    api = `http://127.0.0.1:${ports['PORT'] ?? ''}`;
    services = await startShopServices(({ name }) => behaviors[name] ?? 'works');
    const env = {
      ...ports,
      ...services.env,
      ...(await startAddedServices()),
      PATH: USER_PATH,
      TEMPORAL_CLI_PATH: (await temporalCli()).path,
    };
    launcher = startProcess(bin(), ['start'], { cwd: project().folder, env });
    await launcher.prints('Ctrl-c drains');

    const page = await (await fetch(`${api}/`)).text();
    const assets = page.match(/(?<=(?:src|href)=")[^"]+\.(?:js|css)/g) ?? [];
    assert.equal(assets.length, 2, page);
    for (const path of [...assets, 'docs']) {
      assert.equal((await fetch(new URL(path, api))).status, 200, path);
    }
  });

  it('accepts an order for a new SKU', async () => {
    await cli('stock', 'set', 'BOOK', '5');

    const placed = await cli('submit', '-u', 'ada', '-a', '100', '-i', 'BOOK=2', '-w', '60');

    assert.match(placed, /^ORD-\w+ +confirmed$/m);
    assert.equal(await cli('stock', 'get', 'BOOK'), 'BOOK: 5 on hand, 2 reserved, 3 available\n');
  });

  itRunsTheJobsAfterCheckout(() => ({ folder: project().folder, url: api }));

  it('runs the checks and steps that its settings name', async () => {
    const { post, send } = apiClient(api);
    const place = () => post({ userId: 'ada', amount: 100 }, { headers: { prefer: 'wait=60' } });
    behaviors = { fraud: 'rejects' };
    assert.equal((await place()).json['step'], 'check#fraud');
    behaviors = { label: 'waits' };
    const { status, json } = await place();
    const orderId = String(json['orderId']);
    assert.equal(status, 202);

    behaviors = {};
    await send(`/orders/${orderId}/wake`);

    assert.match(await cli('watch', orderId), /Order confirmed/);
    assert.match(await cli('status', orderId), /receipt of custom#label: ORD-/);
  });

  it('stops cleanly, with its data in the current folder and node_modules unchanged', async () => {
    const stack = await stackOf(inProject('.data'));

    process.kill(launcher!.pid, 'SIGTERM');

    assert.equal(await launcher!.exitCode, 0);
    assert.deepEqual(await living(pidsOf(stack)), []);
    assert.ok((await stat(inProject('.data/postgres/data/PG_VERSION'))).isFile());
    assert.deepEqual(await filesIn('node_modules'), installed);
  });

  it('stops when the npx that started it is terminated', async () => {
    launcher = await launchPayment(
      project().folder,
      'npx',
      '--no',
      'order-saga',
      'start',
      'payment',
    );

    process.kill(launcher.pid, 'SIGTERM');

    await launcher.prints('"stopped"');
  });
}
