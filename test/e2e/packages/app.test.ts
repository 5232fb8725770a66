import assert from 'node:assert/strict';
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import packageJson from '../../../package.json' with { type: 'json' };
import { freePort } from '../../../src/platform/http/free-port.ts';
import { built, ROOT } from '../../support/build.ts';
import { assertNoDeadLinks } from '../../support/markdown.ts';
import { createProject, lintTarball, packApp, runIn } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { createDatabase } from '../../support/postgres.ts';
import { startProcess } from '../../support/process.ts';
import { blocksOf } from '../../support/shell.ts';
import { itRunsAsInstalled } from './installed-app.ts';

type Packages = Readonly<Record<string, { readonly version: string }>>;

const LOCKED = packagesIn(join(ROOT, 'package-lock.json'));

const EXAMPLE_SERVICES = {
  'examples/fraud-check/service.ts': 'FRAUD_PORT',
  'examples/loyalty-points/service.ts': 'POINTS_PORT',
  'examples/payment-adapter/server.ts': 'PAYMENT_PORT',
  'examples/stock-table/service.ts': 'STOCK_PORT',
};

describe('the app, installed from its tarball without install scripts,', function () {
  this.timeout(600_000); // downloads every dependency on a fresh machine
  let project: Project;
  let tarball: string;
  let beforePacking: readonly string[];

  before(async () => {
    project = await createProject();
    await built();
    beforePacking = builtFiles();
    for (const file of ['deleted.js', 'deleted.js.map'])
      writeFileSync(join(ROOT, 'dist', file), '');
    tarball = await packApp(project.folder);
    await project.install(tarball, '--ignore-scripts');
  });

  it('passes publint and arethetypeswrong', () => lintTarball(tarball));

  it('has no dead link in its manual', () => {
    assertNoDeadLinks(project.folder, 'order-saga');
  });

  it('was packed without rewriting the build, and without the output of a deleted source', () => {
    assert.deepEqual(builtFiles(), beforePacking);
    assert.ok(!existsSync(join(project.folder, 'node_modules/order-saga/dist/deleted.js')));
  });

  it('has the alerts, the dashboard, the deployment files and the example services', async () => {
    const examples = ['fraud-check', 'loyalty-points/service.ts', 'payment-adapter', 'stock-table'];
    const paths = ['deploy', 'grafana', ...examples.map((name) => `examples/${name}`)];
    const files = (await runIn(ROOT, 'git', 'ls-files', ...paths)).trim().split('\n');

    assert.ok(files.includes('grafana/alerts.yaml'));
    assert.deepEqual(
      files.filter((file) => !existsSync(join(project.folder, 'node_modules/order-saga', file))),
      [],
    );
  });

  it('pins each direct dependency to its tested version', () => {
    const tested = Object.keys(packageJson.dependencies).map((name) => [
      name,
      LOCKED[`node_modules/${name}`]?.version,
    ]);

    assert.deepEqual(Object.entries(packageJson.dependencies), tested);
  });

  it('installs only tested versions from its lock file, and left no copy of it in the checkout', async () => {
    const folder = join(project.folder, 'package');
    await runIn(project.folder, 'tar', '-xzf', tarball);
    renameSync(join(folder, 'dependency-lock.json'), join(folder, 'package-lock.json'));

    await runIn(folder, 'npm', 'ci', '--omit=dev', '--no-audit', '--no-fund');

    const packages = packagesIn(join(folder, 'node_modules/.package-lock.json'));
    assert.ok('node_modules/fastify' in packages && !('node_modules/typescript' in packages));
    assert.deepEqual(
      Object.keys(packages).filter((path) => packages[path]?.version !== LOCKED[path]?.version),
      [],
    );
    assert.equal(await runIn(folder, 'bin/order-saga.js', '--version'), `${packageJson.version}\n`);
    assert.ok(!existsSync(join(ROOT, 'dependency-lock.json')));
  });

  itRunsAsInstalled(() => project);

  it('runs each example service with plain Node, once the manual has copied it', async () => {
    const [copy = ''] = blocksOf(readFileSync(join(ROOT, 'docs/your-shop.md'), 'utf8'));
    await runIn(project.folder, 'sh', '-ec', copy);
    const database = await createDatabase('payment');

    for (const [script, portVariable] of Object.entries(EXAMPLE_SERVICES)) {
      const env = {
        [portVariable]: String(await freePort()),
        PAYMENT_DATABASE_URL: database.url,
        STOCK_DATABASE_URL: database.url,
        PAYMENT_TOKEN: 'secret',
      };
      const service = startProcess(process.execPath, [script], { cwd: project.folder, env });
      await service.waitUntil(() => /listening/i.test(service.output())).finally(service.stop);
    }
    await database.drop();
  });

  after(() => project.remove());
});

/** Each file that a running stack may read, with the time of its last change. */
function builtFiles(): string[] {
  return readdirSync(join(ROOT, 'dist'), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.(js|css|html|svg)$/.test(file))
    .map((file) => `${file} ${statSync(join(ROOT, 'dist', file)).mtimeMs}`)
    .sort();
}

function packagesIn(lockFile: string): Packages {
  return (JSON.parse(readFileSync(lockFile, 'utf8')) as { packages: Packages }).packages;
}
