import assert from 'node:assert/strict';
import { keyDigestOf } from '../../src/worker/key-digests.ts';

describe('the key digest of a charge', () => {
  it('keeps the formula of the digests that providers have stored', () => {
    assert.equal(keyDigestOf('d', 'order-1'), '9400c0ffc5db4ac9a7c3fbce5e9c4fbe');
  });
});
