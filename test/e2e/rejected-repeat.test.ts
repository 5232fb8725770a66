import assert from 'node:assert/strict';
import { ORDER } from '../faults/orders.ts';
import { sharedStack } from '../support/stack.ts';
import { ledgersOf } from './upgrade/system.ts';

// So it is if a service has taken a charge without its description, and rejects the repeat that has one.
describe('a charge that has taken money, and whose repeat is rejected as malformed,', () => {
  it('is refunded, and not sent with another body', async () => {
    const stack = await sharedStack();
    await stack.payment.faults([
      { operation: 'charge', fault: 'drop-after', times: 1 },
      { operation: 'charge', fault: 'error-before', status: 400, times: 1 },
    ]);

    const { json } = await stack.post({ ...ORDER, description: 'Two books' });

    const orderId = String(json['orderId']);
    assert.equal((await stack.get(`/orders/${orderId}`)).json['status'], 'cancelled');
    const effects = (await ledgersOf(stack, orderId)).filter((kind) => kind !== 'void');
    assert.deepEqual(effects, ['charge', 'refund']);
  });
});
