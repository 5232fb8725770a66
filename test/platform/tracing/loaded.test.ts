import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { freePort } from '../../../src/platform/http/free-port.js';
import { built } from '../../support/build.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

/** Says at its process's end which packages of OpenTelemetry it has loaded. */
const REPORT = `
  import { createRequire } from 'node:module';
  const { cache } = createRequire('${ROOT}');
  process.on('exit', () => {
    const names = Object.keys(cache).map((file) => /node_modules.(@opentelemetry.[^\\\\/]+|@temporalio.interceptors[^\\\\/]+)/.exec(file)?.[1]);
    process.stdout.write('LOADED ' + JSON.stringify([...new Set(names)].filter(Boolean)) + '\\n');
  });`;

/** The interface alone, which the library of the metrics brings along. */
const NOTHING = ['@opentelemetry/api'];

/** API and worker are `app`; the two services load the same. */
const ROLES = ['app', 'services/payment/server'];

describe('what a process loads to be traced', () => {
  before(async function () {
    this.timeout(120_000);
    await built();
  });

  for (const role of ROLES) {
    it(`${role}: nothing, where nobody takes its traces`, async () => {
      assert.deepEqual(await loadedBy(role, {}), NOTHING);
    });

    it(`${role}: what it needs, where somebody does`, async () => {
      const collector = `http://127.0.0.1:${await freePort()}`;
      const loaded = await loadedBy(role, { OTEL_EXPORTER_OTLP_ENDPOINT: collector });

      for (const name of [
        '@opentelemetry/sdk-trace-node',
        '@opentelemetry/exporter-trace-otlp-http',
        '@temporalio/interceptors-opentelemetry',
      ])
        assert.ok(loaded.includes(name), loaded.join());
    });
  }

  it('nothing, where tracing is switched off', async () => {
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://x', OTEL_SDK_DISABLED: 'true' };

    assert.deepEqual(await loadedBy('app', env), NOTHING);
  });
});

/** Starts a role without a database, which it says and ends, after it has loaded what it needs. */
function loadedBy(role: string, env: Record<string, string>): Promise<readonly string[]> {
  const report = `data:text/javascript,${encodeURIComponent(REPORT)}`;
  const script = fileURLToPath(new URL(`../../../dist/${role}.js`, import.meta.url));
  return new Promise((resolve, reject) => {
    execFile(process.execPath, ['--import', report, script], { env }, (error, stdout, stderr) => {
      const line = /^LOADED (.*)$/m.exec(stdout)?.[1];
      if (error?.code === 1 && /DATABASE_URL must be set/.test(stderr) && line !== undefined)
        resolve(JSON.parse(line) as string[]);
      else reject(new Error(`${role} did not end as expected:\n${stdout}${stderr}`));
    });
  });
}
