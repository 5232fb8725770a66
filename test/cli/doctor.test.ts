import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createExampleProvider } from '../../examples/payment-adapter/provider.ts';
import { findDeployment } from '../../src/cli/deployment.ts';
import { httpChecks } from '../../src/cli/doctor/api-checks.ts';
import { inventoryCheck } from '../../src/cli/doctor/inventory-checks.ts';
import { paymentChecks } from '../../src/cli/doctor/payment-checks.ts';
import { encodingChecks } from '../../src/cli/doctor/postgres-checks.ts';
import { OLDEST_TESTED, versionResult } from '../../src/cli/doctor/versions.ts';
import { USES } from '../../src/cli/used-settings.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { buildInventoryApp } from '../../src/services/inventory/app.ts';
import { buildAdapterApp } from '../../src/services/payment/adapter/app.ts';
import { buildPaymentApp } from '../../src/services/payment/app.ts';
import { onDatabases } from '../support/doctor.ts';
import { ROOT } from '../support/build.ts';
import { startServer } from '../support/local-server.ts';
import { createDatabase } from '../support/postgres.ts';

describe('doctor', () => {
  for (const [server, reported, state] of [
    ['Postgres', '9.6.24', 'warn'],
    ['Postgres', '14.23 (Ubuntu 14.23-1)', 'warn'],
    ['Postgres', '15.0', 'ok'],
    ['Postgres', '19beta1', 'ok'],
    ['Temporal', '1.9.2', 'warn'],
    ['Temporal', '1.28.4', 'warn'],
    ['Temporal', '1.29.0', 'ok'],
    ['Temporal', '1.31.0-150.0', 'ok'],
    ['Temporal', '', 'ok'],
  ] as const) {
    it(`says ${state} to ${server} "${reported}"`, () => {
      assert.equal(versionResult(server, reported).state, state);
    });
  }

  it('warns below the versions that the manual names', () => {
    const page = readFileSync(join(ROOT, 'docs/deployment.md'), 'utf8');

    for (const [server, version] of Object.entries(OLDEST_TESTED)) {
      assert.ok(page.includes(`${server} ${version} or newer`), server);
    }
  });

  it('warns of each database that is not UTF8, which migrate still accepts', async () => {
    const { url, pool, drop } = await createDatabase('inventory');
    await pool.query(`create database euc_jp encoding 'EUC_JP' locale 'C' template template0`);
    const eucJp = Object.assign(new URL(url), { pathname: '/euc_jp' }).href;
    const urls = {
      DATABASE_URL: eucJp,
      PAYMENT_DATABASE_URL: `${url}_missing`,
      INVENTORY_DATABASE_URL: url,
    };

    await migrate('orders', eucJp);
    const checks = await onDatabases(parseConfig(urls), encodingChecks).finally(drop);

    assert.deepEqual(
      checks.map(({ state, name, detail }) => `${state} ${name} ${detail.split(',')[0]!}`),
      ['warn encoding of orders is EUC_JP instead of UTF8'],
    );
  });

  const deploymentAt = (url: string) =>
    findDeployment({ ORDER_SAGA_URL: url, PAYMENT_URL: url, INVENTORY_URL: url }, USES.doctor);

  for (const [status, body, expected] of [
    [404, '', 'warn'],
    [200, '{}', 'warn'],
    [200, '[]', 'ok'],
  ] as const) {
    it(`says ${expected} to a ledger that returns ${status} ${body}`, async () => {
      const { url, close } = await startServer((request, response) =>
        response.writeHead(request.url === '/readyz' ? 200 : status).end(body),
      );

      const checks = await Promise.all(httpChecks(await deploymentAt(url))).finally(close);

      for (const service of ['payment', 'inventory']) {
        assert.equal(checks.find(({ name }) => name === service)?.state, expected);
      }
    });
  }

  const events = () => Promise.resolve({ events: [] });
  for (const [title, traits, expected] of [
    ['warns of a provider without events', {}, ['provider events']],
    ['accepts a provider with events', { events }, []],
  ] as const) {
    it(title, async () => {
      const { pool, drop } = await createDatabase('payment');
      const logger = createLogger('payment', 'silent');
      const app = buildAdapterApp(
        { pool, logger, token: undefined, faults: false },
        { ...createExampleProvider(), ...traits },
      );
      try {
        const url = await app.listen({ host: '127.0.0.1', port: 0 });

        const [, ...checks] = await paymentChecks(await deploymentAt(url));

        assert.deepEqual(
          checks.filter(({ state }) => state === 'warn').map(({ name }) => name),
          expected,
        );
      } finally {
        await app.close();
        await drop();
      }
    });
  }

  describe('on capabilities,', () => {
    const bundled: Record<string, string> = {};
    const cleanUps: (() => unknown)[] = [];

    before(async () => {
      for (const [name, build] of [
        ['payment', buildPaymentApp],
        ['inventory', buildInventoryApp],
      ] as const) {
        const { pool, drop } = await createDatabase(name);
        const app = build({
          pool,
          logger: createLogger(name, 'silent'),
          token: undefined,
          faults: false,
        });
        cleanUps.push(() => app.close(), drop);
        bundled[`${name.toUpperCase()}_URL`] = await app.listen({ host: '127.0.0.1', port: 0 });
      }
    });
    after(async () => {
      for (const cleanUp of cleanUps) await cleanUp();
    });

    async function findings(env: Record<string, string>) {
      const deployment = await findDeployment(
        { ...env, ORDER_SAGA_URL: env['PAYMENT_URL'] },
        USES.doctor,
      );
      const [payment] = await paymentChecks(deployment);
      return [payment!, await inventoryCheck(deployment.config)].map(({ state, detail }) =>
        state === 'ok' ? state : `${state}: ${detail.split('; ').at(-1)!}`,
      );
    }

    it('names those of the bundled services that are off', async () => {
      assert.deepEqual(
        await findings({ ...bundled, PAYMENT_CAPABILITIES: 'pending,capture,refunds' }),
        ['warn: not switched on: changes', 'warn: not switched on: returns'],
      );
    });

    it('is content if all are on', async () => {
      const all = {
        PAYMENT_CAPABILITIES: 'pending,capture,refunds,changes',
        INVENTORY_CAPABILITIES: 'returns',
      };

      assert.deepEqual(await findings({ ...bundled, ...all }), ['ok', 'ok']);
    });

    it('expects none of a shop’s own services, even if they return 200 on every path', async () => {
      const { url, close } = await startServer((_request, response) => response.end('{}'));
      cleanUps.push(close);

      assert.deepEqual(await findings({ PAYMENT_URL: url, INVENTORY_URL: url }), ['ok', 'ok']);
    });
  });
});
