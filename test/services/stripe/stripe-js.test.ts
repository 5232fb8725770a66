import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import Stripe from 'stripe';
import { ROOT } from '../../support/build.ts';

describe('Stripe.js', () => {
  for (const file of ['examples/storefront/public/payments.js', 'docs/storefront.md']) {
    it(`is of the SDK's release in ${file}`, () => {
      const url = `https://js.stripe.com/${Stripe.API_VERSION.split('.')[1]!}/stripe.js`;

      assert.ok(readFileSync(join(ROOT, file), 'utf8').includes(url), url);
    });
  }
});
