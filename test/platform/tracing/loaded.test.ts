import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { freePort } from '../../../src/platform/http/free-port.js';
import { built } from '../../support/build.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

/** Prints the loaded OpenTelemetry packages when the process exits. */
const REPORT = `
  import { createRequire } from 'node:module';
  const { cache } = createRequire('${ROOT}');
  process.on('exit', () => {
    const names = Object.keys(cache).map((file) => /node_modules.(@opentelemetry.[^\\\\/]+|@temporalio.interceptors[^\\\\/]+)/.exec(file)?.[1]);
    process.stdout.write('LOADED ' + JSON.stringify([...new Set(names)].filter(Boolean)) + '\\n');
  });`;

/** Only the API package, which prom-client imports. */
const NOTHING = ['@opentelemetry/api'];

/** `app` covers the API and the worker. Both services load the same packages. */
const PROGRAMS = ['app', 'services/payment/server'];

describe('the OpenTelemetry packages that a process loads', () => {
  before(async function () {
    this.timeout(120_000);
    await built();
  });

  for (const program of PROGRAMS) {
    it(`${program}: none without a collector`, async () => {
      assert.deepEqual(await loadedBy(program, {}), NOTHING);
    });

    it(`${program}: the SDK, exporter and interceptors with a collector`, async () => {
      const collector = `http://127.0.0.1:${await freePort()}`;
      const loaded = await loadedBy(program, { OTEL_EXPORTER_OTLP_ENDPOINT: collector });

      for (const name of [
        '@opentelemetry/sdk-trace-node',
        '@opentelemetry/exporter-trace-otlp-http',
        '@temporalio/interceptors-opentelemetry',
      ])
        assert.ok(loaded.includes(name), loaded.join());
    });
  }

  it('none if tracing is switched off', async () => {
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://x', OTEL_SDK_DISABLED: 'true' };

    assert.deepEqual(await loadedBy('app', env), NOTHING);
  });
});

/** Starts a process without a database URL, so that it loads its modules and then exits with an error. */
function loadedBy(program: string, env: Record<string, string>): Promise<readonly string[]> {
  const report = `data:text/javascript,${encodeURIComponent(REPORT)}`;
  const script = fileURLToPath(new URL(`../../../dist/${program}.js`, import.meta.url));
  return new Promise((resolve, reject) => {
    execFile(process.execPath, ['--import', report, script], { env }, (error, stdout, stderr) => {
      const line = /^LOADED (.*)$/m.exec(stdout)?.[1];
      if (error?.code === 1 && /DATABASE_URL must be set/.test(stderr) && line !== undefined)
        resolve(JSON.parse(line) as string[]);
      else reject(new Error(`${program} did not end as expected:\n${stdout}${stderr}`));
    });
  });
}
