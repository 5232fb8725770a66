import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../support/build.ts';
import { filesBelow } from '../../support/repository.ts';

const UPGRADE_PAGE = 'docs/upgrade.md';

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

describe('the manual:', () => {
  it('names an older release only on the upgrade page', () => {
    const rows = read('CHANGELOG.md').matchAll(/^\| (\d+\.\d+\.\d+)\b/gm);
    const older = new Set([...rows].map(([, release]) => release));
    const pages = ['README.md', ...filesBelow('docs')].filter(
      (file) => file.endsWith('.md') && file !== UPGRADE_PAGE,
    );

    const mentions = pages.flatMap((page) =>
      [...read(page).matchAll(/\d+(?:\.\d+)+/g)]
        .filter(([version]) => older.has(version))
        .map(([version]) => `${page}: ${version}`),
    );

    assert.ok(older.has('0.7.5') && pages.length >= 10);
    assert.deepEqual(mentions, []);
  });
});
