import assert from 'node:assert/strict';
import { parseConfig } from '../../../src/platform/config/config.ts';
import { urlWarnings } from '../../../src/platform/postgres/url.ts';

const warningsOf = (query: string, variable = 'DATABASE_URL') =>
  urlWarnings(parseConfig({ [variable]: `postgres://shop:secret@db/shop?${query}` }));

describe('a schema in a database URL', () => {
  for (const [parameter, variable] of [
    ['schema', 'DATABASE_URL'],
    ['currentSchema', 'PAYMENT_DATABASE_URL'],
    ['search_path', 'INVENTORY_DATABASE_URL'],
  ] as const) {
    it(`gets a warning as ${parameter}, with the form that works`, () => {
      const [warning = ''] = warningsOf(`sslmode=disable&${parameter}=saga`, variable);

      assert.ok(warning.startsWith(`${variable} has ${parameter}=saga, which is ignored`), warning);
      assert.match(warning, /options=-csearch_path%3Dsaga .*If this one has data/);
      assert.doesNotMatch(warning, /secret/);
    });
  }

  for (const query of ['', 'schema=public', 'schema=saga&options=-c%20search_path%3Dsaga']) {
    it(`gets none with "${query}"`, () => {
      assert.deepEqual(warningsOf(query), []);
    });
  }
});

describe('channel binding in a database URL', () => {
  it('gets a warning if it is required', () => {
    assert.match(warningsOf('channel_binding=require').join(), /is ignored.*sslmode=verify-full/);
    assert.deepEqual(warningsOf('channel_binding=prefer'), []);
  });
});
