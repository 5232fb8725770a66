import assert from 'node:assert/strict';
import { ConfigError, parseConfig } from '../src/platform/config.js';

describe('the environment', () => {
  it('is refused as a whole, with a line for each variable that is wrong, and none of their secrets', () => {
    const wrong = {
      IDEMPOTENCY_TTL_SECONDS: '7d',
      WAIT_SECONDS: '61',
      FAULTS: 'true',
      DATABASE_URL: 'mysql://u:secret@db/orders',
      API_KEYS: 'acme:good,secret',
    };

    assert.throws(
      () => parseConfig(wrong),
      (error) => {
        assert.ok(error instanceof ConfigError);
        const [, ...lines] = error.message.split('\n');
        assert.deepEqual(
          lines.map((line) => /^ {2}([A-Z_]+)/.exec(line)?.[1]).sort(),
          Object.keys(wrong).sort(),
        );
        assert.doesNotMatch(error.message, /secret/);
        return true;
      },
    );
  });

  it('may have the service links of Kubernetes, which are no ports of ours', () => {
    const link = 'tcp://10.96.0.7:3001';
    const links = { PAYMENT_PORT: link, WORKER_PORT: link, TEMPORAL_UI_PORT: link };

    assert.deepEqual(parseConfig(links), parseConfig({}));
    // No Service has an empty name.
    assert.throws(() => parseConfig({ PORT: link }), ConfigError);
  });

  it('has to name a host where Postgres is reached by a socket, and is told so', () => {
    const socketOn = (host: string): string =>
      `postgres://u:secret@${host}/orders?host=/cloudsql/db`;

    assert.throws(() => parseConfig({ DATABASE_URL: socketOn('') }), /localhost for a socket/);
    assert.ok(parseConfig({ DATABASE_URL: socketOn('localhost') }).databaseUrl);
  });
});
