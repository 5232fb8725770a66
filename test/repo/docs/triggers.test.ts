import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { schemaFile } from '../../../scripts/schema-text.ts';
import { ROOT } from '../../support/build.ts';

const sorted = (names: readonly string[] | null) => [...new Set(names)].toSorted();

describe('the table of triggers in INTERNALS.md', () => {
  it('names exactly the functions that the orders database’s triggers run', () => {
    const sections = readFileSync(join(ROOT, 'INTERNALS.md'), 'utf8').split('\n## ');
    const section = sections.find((text) => text.startsWith('Triggers\n')) ?? '';
    const cells = section.split('\n').map((row) => row.split('|')[2] ?? '');
    const schema = readFileSync(schemaFile('orders'), 'utf8');

    assert.deepEqual(
      sorted(cells.join(' ').match(/(?<=`)\w+(?=`)/g)),
      sorted(schema.match(/(?<=EXECUTE FUNCTION )\w+/g)),
    );
  });
});
