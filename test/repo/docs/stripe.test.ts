import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { allowedTypes } from '../../../src/services/payment/stripe/payment-methods.ts';
import { ROOT } from '../../support/build.ts';
import { blocksOf } from '../../support/shell.ts';

describe('docs/stripe.md', () => {
  it('lists the payment method types that an order with a return URL allows', () => {
    const [listed = ''] = blocksOf(readFileSync(join(ROOT, 'docs/stripe.md'), 'utf8'), 'text');

    assert.deepEqual(listed.trim().split(/\s+/), allowedTypes(true));
  });
});
