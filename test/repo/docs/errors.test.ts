import assert from 'node:assert/strict';
import { headersOfProblem } from '../../../src/api/openapi/problem-documents.ts';
import { ALL_PROBLEMS } from '../../../src/api/problems.ts';
import { FAILURES } from '../../../src/domain/failures.ts';
import { INVENTORY_PROBLEMS } from '../../../src/services/inventory/problems.ts';
import { PAYMENT_PROBLEMS } from '../../../src/services/payment/problems.ts';
import { SERVICE_PROBLEMS } from '../../../src/services/problems.ts';
import { generateApiPage, readPage } from './error-reference.ts';

describe('the error reference', () => {
  it('lists every final outcome: "npm run docs:errors" updates it', () => {
    assert.equal(readPage('api.md'), generateApiPage());
  });

  it('names each problem to retry whose status does not say so', () => {
    const [rule = ''] = /^3\. After .*/m.exec(readPage('api.md')) ?? [];
    const toRetry = [...ALL_PROBLEMS.values()]
      .filter(({ slug }) => headersOfProblem(slug).includes('Retry-After'))
      .filter(({ status }) => status !== 429 && status < 500)
      .map(({ status, slug }) => `${status} ${slug}`);

    assert.ok(toRetry.length > 0);
    assert.deepEqual(rule.match(/(?<=`)\d{3} [a-z-]+(?=`)/g), toRetry);
  });

  it('names every problem of the services in their contract', () => {
    const page = readPage('downstream.md');
    const missing = Object.values({
      ...PAYMENT_PROBLEMS,
      ...INVENTORY_PROBLEMS,
      ...SERVICE_PROBLEMS,
    })
      .map(({ status, slug }) => `${status} ${slug}`)
      .filter((name) => !page.includes(`\`${name}\``));

    assert.deepEqual(missing, []);
  });

  it('explains every failure type of a step', () => {
    const page = readPage('downstream.md');
    const missing = Object.values(FAILURES).filter((type) => !page.includes(`\`${type}\``));

    assert.deepEqual(missing, []);
  });
});
