import assert from 'node:assert/strict';
import { runInNewContext } from 'node:vm';
import { reasonOf } from '../../src/util/reason-of.ts';

describe('reasonOf', () => {
  it('reads an error of another realm, as under Jest', () => {
    const source = 'Object.assign(new AggregateError([]), { code: "ECONNREFUSED" })';

    assert.equal(reasonOf(runInNewContext(source)), 'ECONNREFUSED');
  });
});
