import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { digestOf, workflowIdFor } from '../../../src/saga/internal/index.ts';

describe('keys', () => {
  it('have a digest and a workflow ID that never change', () => {
    const owned = { tenant: 'demo', scope: 'POST:/orders', key: 'k' };

    assert.equal(digestOf('k'), '8254c329a92850f6d539dd376f4816ee2764517da5e0235514af433164480d7a');
    assert.equal(workflowIdFor('order-', owned), 'order-baa830d4cf5a1964f473263ece4c1527');
  });

  it('have different workflow IDs per tenant and scope, wherever the colons are', async () => {
    const part = fc.string({
      minLength: 1,
      maxLength: 6,
      unit: fc.constantFrom('a', ':', '1', 'é'),
    });
    const owned = fc.record({ tenant: part, scope: part, key: part });

    await fc.assert(
      fc.property(owned, owned, (one, other) => {
        fc.pre(JSON.stringify(Object.values(one)) !== JSON.stringify(Object.values(other)));
        assert.notEqual(workflowIdFor('order-', one), workflowIdFor('order-', other));
      }),
    );
  });

  it('do not appear in the workflow ID, which stays short', () => {
    const id = workflowIdFor('order-', {
      tenant: 'demo',
      scope: 'POST:/orders',
      key: 'x'.repeat(255),
    });

    assert.match(id, /^order-[0-9a-f]{32}$/);
  });
});
