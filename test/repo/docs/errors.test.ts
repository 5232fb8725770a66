import assert from 'node:assert/strict';
import { ALL_PROBLEMS } from '../../../src/api/problems.ts';
import { FAILURES } from '../../../src/domain/failures.ts';
import { generatePage, PAGES, readPage } from './error-reference.ts';

describe('the error reference', () => {
  for (const page of PAGES) {
    it(`in ${page} matches the problem catalogue: "npm run docs:errors" updates it`, () => {
      assert.equal(readPage(page), generatePage(page));
    });
  }

  it('lists every problem of the API', () => {
    const page = readPage('api.md');
    const names = [...ALL_PROBLEMS.values()].map(({ status, slug }) => `${status} ${slug}`);
    const missing = names.filter((name) => !page.includes(`\n- \`${name}\`: `));

    assert.ok(names.length > 25);
    assert.deepEqual(missing, []);
  });

  it('explains every failure type of a step', () => {
    const page = readPage('downstream.md');
    const missing = Object.values(FAILURES).filter((type) => !page.includes(`\`${type}\``));

    assert.deepEqual(missing, []);
  });
});
