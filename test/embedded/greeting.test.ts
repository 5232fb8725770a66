import assert from 'node:assert/strict';
import { stackSettings } from '../../src/tools/embedded/environment.js';
import { greeting } from '../../src/tools/embedded/greeting.js';

describe('the greeting of npm start', () => {
  const shown = (env: Record<string, string>): string => {
    const address = 'http://127.0.0.1:1';
    const services = { api: address, worker: undefined, payment: address, inventory: address };
    const temporal = { temporal: '127.0.0.1:2', temporalUi: undefined };
    const postgres = {
      postgres: 'postgres://127.0.0.1:3/orders',
      postgresFolder: '/data/postgres',
    };
    return greeting(stackSettings(env), { ...services, ...temporal, ...postgres }).join('\n');
  };

  it('says where the password is of the Postgres that it shows, unless that is another than ours', () => {
    assert.match(shown({}), /Its password is in/);
    assert.match(shown({ PAYMENT_DATABASE_URL: 'postgres://db/payment' }), /Its password is in/);
    assert.doesNotMatch(shown({ DATABASE_URL: 'postgres://db/orders' }), /Its password is in/);
  });
});
