import assert from 'node:assert/strict';
import { codeSpan } from '../../src/util/code-span.ts';

describe('codeSpan', () => {
  it('leaves text no way out of the span', () => {
    assert.equal(codeSpan('a`\n\n# ![x](http://a.test)'), '`a   # ![x](http://a.test)`');
    assert.equal(codeSpan(''), '` `');
  });
});
