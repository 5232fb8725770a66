import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import type { StepDocument } from '../../src/orders/documents.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { openTerminal, openTutorial, stop } from '../e2e/tutorial/reader.ts';
import { PENDING, REJECTED_REFUND } from '../e2e/upgrade/scenarios.ts';
import { actAsCustomer, untilPending } from '../e2e/upgrade/staged-orders.ts';
import { requestRefund } from '../e2e/upgrade/staged-refunds.ts';
import { ledgersOf } from '../e2e/upgrade/system.ts';
import { ORDER, SOLD_OUT, WAIT } from '../faults/orders.ts';
import { ROOT } from '../support/build.ts';
import { ended } from '../support/money.ts';
import { place, resend } from '../support/placed.ts';
import type { Placed } from '../support/placed.ts';
import type { Finished, TestProcess } from '../support/process.ts';
import { until } from '../support/until.ts';
import { bytesOf, isUp } from '../support/wire.ts';
import { createProject } from './project.ts';
import type { Project } from './project.ts';

const PROCESSES = ['api', 'worker', 'payment', 'inventory'];
const SERVERS = ['postgres', 'temporal', 'temporal-ui'];

const BOUGHT = ['charge', 'reserve'];
const REFUNDED = ['charge', 'refund'];

/** One deployment's life, so the tests depend on their order. They paste the pages' commands in turn. */
describe('docs/compose.md and docs/backups.md, on a Docker engine and in a clone with a strict umask,', function () {
  this.timeout(600_000);
  this.bail(true);
  const { take, left } = openTutorial('docs/compose.md');
  const backups = openTutorial('docs/backups.md');
  const examples: TestProcess[] = [];
  let shop: Project;
  let up: string;
  let upgrade: string;
  let restore: string;
  let runSqlFile: string;
  /** What the reader's shell has defined so far. */
  let definitions = '';

  before(async () => {
    shop = await createProject();
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    const { output } = await shop.shell('docker compose ps --all; docker compose logs --tail 30');
    process.stderr.write(output);
  });
  after(async () => {
    await Promise.all(examples.map(stop));
    shop.remove();
  });

  it('starts with the README’s command, and never tries to pull its own image', async function () {
    this.timeout(1_800_000); // pulls, installs and builds
    up = take(/^docker compose up --wait\n$/);

    const { output } = await paste(up);

    assert.ok((await readFile(join(ROOT, 'README.md'), 'utf8')).includes(`\`${up.trim()}\``));
    assert.doesNotMatch(
      output,
      /^\W*(api|worker|payment|inventory|stock|migrate) +(Pulling|Warning|Error)|Image order-saga\S+ (Pulling|Error)/m,
    );
  });

  it('takes an order once, and refunds one that is sold out', async () => {
    const order = await buy();
    const [first, again] = [
      await resend(shop, order, 'wait=60'),
      await resend(shop, order, 'wait=60'),
    ];
    const soldOut = await shop.post(SOLD_OUT, { headers: WAIT });

    assert.deepEqual(bytesOf(again), bytesOf(first));
    assert.deepEqual(await ledgersOf(shop, order.orderId), BOUGHT);
    assert.deepEqual(await ledgersOf(shop, String(soldOut.json['orderId'])), REFUNDED);
  });

  it('serves the console, the API reference and the Web UI', async () => {
    const page = await (await fetch(shop.apiUrl)).text();
    const assets = page.match(/(?<=(?:src|href)=")[^"]+\.(?:js|css)/g) ?? [];

    assert.equal(assets.length, 2, page);
    for (const path of [...assets, 'docs/json', 'docs/static/swagger-ui-bundle.js']) {
      assert.ok(await isUp(new URL(path, shop.apiUrl).href), path);
    }
    await until(async () => (await countWorkflows()) >= 2);
  });

  it('pins every image, and publishes ports only on loopback', async () => {
    const { services } = JSON.parse(await shop.compose('config', '--format', 'json')) as {
      services: Record<string, { image: string; ports?: { host_ip?: string }[] }>;
    };

    for (const [name, { image, ports = [] }] of Object.entries(services)) {
      assert.match(image, /:[\w.-]*\d+\.\d+/, name);
      for (const port of ports) assert.equal(port.host_ip, '127.0.0.1', name);
    }
  });

  it('runs as 1000:1000, can write only to /tmp, and has root certificates and npx', async () => {
    const script = `id -u && id -g && npx order-saga --version && ls /etc/ssl/certs/ca-certificates.crt &&
      touch /tmp/file && touch dist/file`;

    const { stdout, stderr } = await shop.shell(`docker compose exec -T worker sh -c '${script}'`);

    assert.equal(
      stdout,
      `1000\n1000\n${packageJson.version}\n/etc/ssl/certs/ca-certificates.crt\n`,
    );
    assert.match(stderr, /dist\/file.*Read-only file system/);
  });

  it('restarts nothing at an unchanged up', async () => {
    const before = await startsOf([...PROCESSES, ...SERVERS]);

    await paste(up);

    assert.deepEqual(await startsOf([...PROCESSES, ...SERVERS]), before);
  });

  it('has migrate say that it cannot read its migrations', async () => {
    await mkdir(join(shop.folder, 'unreadable'), { mode: 0 });
    const mount = '--volume "$PWD/unreadable:/app/migrations/orders"';

    const { exitCode, output } = await shop.shell(
      `docker compose run --rm --no-deps ${mount} migrate || status=$?; rmdir unreadable; exit $status`,
    );

    assert.equal(exitCode, 1);
    assert.match(
      output,
      /orders: The migrations cannot be read: EACCES.*\/app\/migrations\/orders/,
    );
  });

  it('fails the health check of each process that has a wrong database password', async () => {
    for (const name of PROCESSES) {
      const isService = name === 'payment' || name === 'inventory';
      const [database, prefix] = isService ? [name, `${name.toUpperCase()}_`] : ['orders', ''];
      const url = `${prefix}DATABASE_URL=postgres://${database}:wrong@postgres:5432/${database}`;
      const id = await shop.compose('run', '--detach', '--no-deps', '-e', url, name);
      const lastCheck = async () => (await shop.inspect(id)).State.Health?.Log.at(-1);

      await until(async () => /^503 .*rejects the login/.test((await lastCheck())?.Output ?? ''));

      assert.notEqual((await lastCheck())?.ExitCode, 0, name);
      await shop.docker('rm', '--force', id);
    }
  });

  it('serves the metrics to a direct scrape, and the inventory only with a token', async () => {
    const inventory = `http://127.0.0.1:${shop.settings.INVENTORY_PORT}`;
    const targets = ['api:3000', 'worker:3100', 'payment:3001', 'inventory:3002'];

    for (const target of targets)
      await shop.compose(
        'exec',
        '-T',
        'worker',
        'node',
        'deploy/app/ready.js',
        `http://${target}/metrics`,
      );

    assert.equal((await fetch(`${inventory}/stock/DEFAULT`)).status, 401);
  });

  it('does not start with a Stripe key and no provider', async () => {
    const { exitCode, output } = await shop.shell(
      'STRIPE_SECRET_KEY=sk_test_1 docker compose run --rm --no-deps -T payment',
    );

    assert.equal(exitCode, 1);
    assert.match(output, /PAYMENT_PROVIDER must be set/);
  });

  it('restarts the named processes', async () => {
    await paste(take(/compose restart/));

    await until(() => isUp(`${shop.apiUrl}/readyz`));
    await buy();
  });

  it('runs doctor, imports stock and writes an audit', async () => {
    definitions = take(/^order_saga\(\)/);

    const { stdout } = await paste(take(/stock import.*audit --csv/s));

    assert.match(stdout, /^\d+ ok, 0 to look at, 0 failed$/m);
    const [, sku, units] = /\n(.*),(\d+)/.exec(await read('examples/storefront/stock.csv'))!;
    assert.equal((await shop.inventory.json(`/stock/${sku}`))['available'], Number(units));
    assert.equal((await read('today.csv')).match(/^ORD-/gm)?.length, 3);
  });

  it('brings a killed worker back, and its orders take effect once', async () => {
    const { RestartCount } = await shop.containerOf('worker');
    // Holds each order between its charge and its reservation.
    await shop.compose('pause', 'inventory');
    const orders = await Promise.all(
      Array.from({ length: 12 }, (_, index) => place(shop, index % 3 === 0 ? SOLD_OUT : ORDER)),
    );
    for (const { orderId } of orders) {
      await until(async () => (await shop.payment.kinds(orderId)).includes('charge'));
    }

    // From inside, because Docker does not restart a container that `docker kill` has stopped.
    await shop.shell(`docker compose exec -T worker sh -c 'kill -9 -1'`);
    await shop.compose('unpause', 'inventory');

    for (const { orderId, body } of orders) {
      assert.deepEqual(
        [await ended(shop, orderId), await ledgersOf(shop, orderId)],
        body === ORDER ? ['confirmed', BOUGHT] : ['cancelled', REFUNDED],
      );
    }
    assert.equal((await shop.containerOf('worker')).RestartCount, RestartCount + 1);
    await untilHealthy('worker', 'inventory');
    await paste('order_saga audit');
  });

  it('calls the example check and step on this machine', async () => {
    const hosts = await shop.compose(
      'exec',
      '-T',
      'worker',
      'getent',
      'ahostsv4',
      'host.docker.internal',
    );
    const ports = { FRAUD_PORT: String(await freePort()), POINTS_PORT: String(await freePort()) };
    const env = { ...process.env, ...ports, POINTS_LEDGER: join(shop.folder, 'points.jsonl') };
    for (const name of [/fraud-check/, /loyalty-points/]) {
      const command = take(name).replace('172.17.0.1', hosts.split(' ')[0]!);
      examples.push(openTerminal(command, ROOT, env));
      await examples.at(-1)!.prints('Listening on');
    }

    await paste(
      take(/ORDER_CHECKS/)
        .replace(':3004/', `:${ports.FRAUD_PORT}/`)
        .replace(':3003/', `:${ports.POINTS_PORT}/`),
    );

    const risky = await shop.post({ ...ORDER, amount: 500_000 }, { headers: WAIT });
    assert.deepEqual([risky.status, risky.json['code']], [422, 'too-risky']);
    const { json } = await shop.get(`/orders/${(await buy()).orderId}`);
    assert.deepEqual(
      (json['steps'] as StepDocument[]).flatMap(({ details }) => details ?? []),
      [{ score: 1 }, { points: 10 }],
    );
  });

  it('keeps the shop open if the migration of an upgrade fails', async () => {
    upgrade = take(/migrate && /);
    const before = await startsOf(PROCESSES);
    await release('select 1 / 0');

    const { exitCode, output } = await shop.shell(upgrade);

    assert.equal(exitCode, 1);
    assert.match(output, /orders: division by zero/);
    assert.deepEqual(await startsOf(PROCESSES), before);
    await buy();
  });

  it('replaces only the processes once the migration has passed, and finishes an open order', async () => {
    const [processes, servers] = [await startsOf(PROCESSES), await startsOf(SERVERS)];
    const open = await placeOpenOrder();
    await release('create table next_release ()');

    const { output } = await paste(upgrade);

    assert.match(output, /orders: applied 9999/);
    assert.deepEqual(await startsOf(SERVERS), servers);
    assert.deepEqual(
      (await startsOf(PROCESSES)).filter((one) => processes.includes(one)),
      [],
    );
    await assertFinishes(open);
  });

  it('restores orders, money, stock and workflows after the volumes are lost', async () => {
    const stuck = await placeStuckOrder();
    const [paid, open] = [await buy(), await placeOpenOrder()];
    const response = await resend(shop, paid, 'wait=60');
    const stock = await cli('stock list --json');
    const orders = (await shop.get('/orders?limit=100')).json['orders'] as unknown[];
    await until(async () => (await countWorkflows()) === orders.length);
    await paste(backups.take(/pg_dump/));
    const [backup = '', ...others] = await readdir(join(shop.folder, 'backups'));
    await shop.compose('down', '--volumes');

    restore = `BACKUP=backups/${backup}\n${backups.take(/pg_restore/)}`;
    await writeFile(
      join(shop.folder, 'restore.sql'),
      await fromBackups(/update persistent_calls.*/),
    );
    runSqlFile = await fromBackups(/docker compose .*SQL_FILE.*/);
    await paste(`${restore}${backups.take(/migrate/)}SQL_FILE=restore.sql\n${runSqlFile}`);
    await paste(backups.take(/up --wait payment inventory worker/) + backups.take(/doctor/));
    const resolve = await shop.send(`/orders/${stuck.orderId}/undo/resolve`, {
      token: 'ops-token',
      body: { step: 'payment', who: 'ada', why: 'paid since the backup', paidOutside: true },
    });
    assert.equal(resolve.status, 202, resolve.text);

    assert.deepEqual(
      [await ended(shop, stuck.orderId), await ledgersOf(shop, stuck.orderId)],
      ['cancelled', ['charge']],
    );
    assert.deepEqual(others, []);
    assert.equal((await stat(join(shop.folder, 'backups', backup, 'orders.dump'))).mode & 0o077, 0);
    assert.equal(await cli('stock list --json'), stock);
    assert.equal(await countWorkflows(), orders.length);
    assert.deepEqual(bytesOf(await resend(shop, paid, 'wait=60')), bytesOf(response));
    const refund = await requestRefund(shop, paid.orderId, { amount: 300 }, 'wait=60');
    assert.equal(refund.json['status'], 'succeeded');
    await assertFinishes(open);
    await cli('audit');
  });

  it('changes nothing if a dump is cut short', async () => {
    const before = await startsOf([...PROCESSES, ...SERVERS]);
    await paste('cp -R backups/* cut && truncate --size=-1000 cut/inventory.dump');

    const { exitCode, output } = await shop.shell(restore.replace(/^BACKUP=.*/, 'BACKUP=cut'));

    assert.equal(exitCode, 1);
    assert.match(output, /pg_restore: .*could not read/);
    assert.deepEqual(await startsOf([...PROCESSES, ...SERVERS]), before);
  });

  it('has doctor report ledgers that were restored to an earlier point than the orders', async () => {
    const { orderId } = await buy();

    await paste(restore.replace('temporal temporal_visibility orders ', '') + up);

    const { exitCode, stdout } = await shop.shell(`${definitions}order_saga doctor`);
    assert.equal(exitCode, 5);
    assert.match(stdout, new RegExp(`^fail +payment ledger .*${orderId}`, 'm'));
    assert.match(stdout, new RegExp(`^warn +inventory ledger .*${orderId}`, 'm'));
  });

  it('removes the webhook endpoints of a copy', async () => {
    await shop.compose('stop', 'worker');
    const endpoint = await shop.send('/webhook-endpoints', {
      body: { url: 'https://shop.example.com/events' },
    });
    assert.equal(endpoint.status, 201);
    await writeFile(
      join(shop.folder, 'isolate.sql'),
      await fromBackups(/update webhook_endpoints[^`]*/),
    );

    await paste(`SQL_FILE=isolate.sql\n${runSqlFile}`);

    assert.deepEqual(Object.values((await shop.get('/webhook-endpoints')).json), [[]]);
  });

  it('has no other command', () => {
    // The other blocks are not for Compose.
    const ofCompose = backups.left().filter((block) => block.includes('docker'));

    assert.deepEqual([...left(), ...ofCompose], [`${runSqlFile}\n`]);
  });

  it('stops each process cleanly', async () => {
    await shop.compose('stop');

    for (const name of PROCESSES)
      assert.equal((await shop.containerOf(name)).State.ExitCode, 0, name);
  });

  it('takes the production settings that the Compose file lists', async () => {
    const addClient = /^# +(docker compose .*clients add shop)$/m.exec(
      await read('docker-compose.yml'),
    )![1]!;
    const gateway = `${shop.settings.NETWORK_PREFIX}.1`;
    await shop.set({
      API_KEYS: '',
      OPERATOR_KEYS: '',
      ORDERS_DB_PASSWORD: 'changed',
      PAYMENT_TOKEN: 'payment',
      INVENTORY_TOKEN: 'inventory',
      TRUST_PROXY: gateway,
      // Nothing listens there. The processes only have to load their tracing code.
      OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:4318',
    });

    const { stdout } = await paste(addClient);
    await paste(up);

    assert.match(stdout, /^\S+\n$/);
    const placed = await shop.post(ORDER, { token: stdout.trim(), headers: WAIT });
    assert.equal(placed.status, 201);
    // Only a trusted proxy can set the prefix.
    const proxied = await fetch(`${shop.apiUrl}/openapi.json`, {
      headers: { 'x-forwarded-prefix': '/shop' },
    });
    assert.match(
      JSON.stringify(((await proxied.json()) as { servers: unknown }).servers),
      /\/shop"/,
    );
    assert.equal((await shop.post(ORDER)).status, 401);
  });

  async function paste(block: string): Promise<Finished> {
    const finished = await shop.shell(definitions + block);
    assert.equal(finished.exitCode, 0, `${block}\n${finished.output}`);
    return finished;
  }

  const cli = async (args: string): Promise<string> => (await paste(`order_saga ${args}`)).stdout;

  const release = (sql: string) =>
    writeFile(join(shop.folder, 'migrations/orders/9999.do.next-release.sql'), sql, {
      mode: 0o600,
    });

  const read = (file: string): Promise<string> => readFile(join(shop.folder, file), 'utf8');

  const fromBackups = async (text: RegExp): Promise<string> =>
    text.exec(await read('docs/backups.md'))![0];

  const startsOf = (services: readonly string[]): Promise<string[]> =>
    Promise.all(
      services.map(async (name) => `${name} ${(await shop.containerOf(name)).State.StartedAt}`),
    );

  async function untilHealthy(...services: string[]): Promise<void> {
    for (const name of services) {
      await until(async () => (await shop.containerOf(name)).State.Health?.Status === 'healthy');
    }
  }

  async function buy(): Promise<Placed> {
    const order = await place(shop, ORDER);
    assert.equal(await ended(shop, order.orderId), 'confirmed');
    return order;
  }

  /** An order that waits for its customer's approval. */
  async function placeOpenOrder(): Promise<Placed> {
    const order = await place(shop, { ...ORDER, ...PENDING });
    await untilPending(shop, order.orderId);
    return order;
  }

  /** A sold-out order whose refund is stuck. The payment service would accept it after its next start. */
  async function placeStuckOrder(): Promise<Placed> {
    await shop.set({ FAULTS: 'on' });
    await paste(up);
    await shop.set({ FAULTS: 'off' });
    await shop.payment.faults([REJECTED_REFUND]);
    const order = await place(shop, SOLD_OUT);
    const statusOf = async () => (await shop.get(`/orders/${order.orderId}`)).json['status'];
    await until(async () => (await statusOf()) === 'needs_attention');
    return order;
  }

  async function assertFinishes({ orderId }: Placed): Promise<void> {
    await actAsCustomer(shop, orderId, 'approve');
    assert.deepEqual(
      [await ended(shop, orderId), await ledgersOf(shop, orderId)],
      ['confirmed', BOUGHT],
    );
  }

  /** The orders that the Web UI lists. */
  async function countWorkflows(): Promise<number> {
    const api = `http://127.0.0.1:${shop.settings.TEMPORAL_UI_PORT}/api/v1/namespaces/default`;
    const response = await fetch(`${api}/workflow-count?query=WorkflowType="placeOrder"`);
    return Number(((await response.json()) as { count?: string }).count ?? 0);
  }
});
