import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../support/build.js';
import { EXPORT_LIST, exportLines } from './export-list.js';

describe('the list of exports', () => {
  const listed = readFileSync(EXPORT_LIST, 'utf8').trimEnd().split('\n');

  it('has every export and member of the packages', function () {
    this.timeout(180_000); // runs the compiler
    assert.deepEqual(
      exportLines(),
      listed,
      'The public surface has changed. If you mean that, run: npx tsx test/e2e/compatibility/export-list.ts',
    );
  });

  it('has no value of the library that is neither internal nor in its manual', () => {
    const manual = readFileSync(join(ROOT, 'docs/library.md'), 'utf8');
    const values = listed.flatMap(
      (line) => /^@order-saga\/core\S* (\w+) value$/.exec(line)?.[1] ?? [],
    );

    assert.ok(values.includes('bindSaga'));
    assert.deepEqual(
      values.filter((name) => !manual.includes(`\`${name}\``)),
      [],
    );
  });
});
