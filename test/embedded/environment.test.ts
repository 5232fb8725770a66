import assert from 'node:assert/strict';
import { joiningEnvironment, stackSettings } from '../../src/tools/embedded/environment.js';

describe('what the roles of npm start are told', () => {
  const tokensWith = (env: Record<string, string>) => {
    const { PAYMENT_TOKEN: payment, INVENTORY_TOKEN: inventory } = joiningEnvironment(
      stackSettings(env),
      {
        databaseUrl: 'postgres://db/orders',
        paymentDatabaseUrl: 'postgres://db/payment',
        inventoryDatabaseUrl: 'postgres://db/inventory',
        temporalAddress: '127.0.0.1:1',
        temporalUiUrl: undefined,
        temporalConfigFile: '/none',
      },
    );
    return { payment, inventory };
  };
  const HOST = '0.0.0.0';

  it('has a secret for each service that others can reach, and none on loopback', () => {
    const { payment = '', inventory = '' } = tokensWith({ HOST });

    assert.ok(payment.length > 40 && inventory.length > 40);
    assert.notEqual(payment, inventory);
    assert.notEqual(payment, tokensWith({ HOST }).payment);
    for (const env of [{}, { HOST, FAULTS: 'on' }]) {
      assert.deepEqual(tokensWith(env), { payment: undefined, inventory: undefined });
    }
  });

  it('has no secret but the one that was set for a service of the user’s own', () => {
    const PAYMENT_URL = 'http://payment.example';

    assert.equal(tokensWith({ HOST, PAYMENT_URL }).payment, undefined);
    assert.ok(tokensWith({ HOST, PAYMENT_URL }).inventory);
    assert.equal(tokensWith({ HOST, PAYMENT_URL, PAYMENT_TOKEN: 'own' }).payment, 'own');
  });
});
