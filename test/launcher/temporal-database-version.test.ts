import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { compareVersions } from '../../src/launcher/temporal/cli-version.ts';
import { oldestServerFor } from '../../src/launcher/temporal/database-version.ts';

describe('the oldest Temporal server that may open a database', () => {
  const banner = (version: string): string => `Temporal CLI 1.9.1 (Server ${version}, UI 2.54.1)\n`;

  for (const [what, files, expected] of [
    ['any, for a new one', { 'db.version': '1.40.0' }, undefined],
    ['any, if its first start was interrupted', { db: '', 'db.unfinished': '' }, undefined],
    ['the recorded one', { db: '', 'db.version': '1.31.0\n', log: banner('1.33.0') }, '1.31.0'],
    ['1.32.0, if none is recorded or logged', { db: '' }, '1.32.0'],
    [
      'the newest in the logs, if none is recorded',
      { db: '', log: banner('1.32.0') + banner('1.33.0'), 'log.1': banner('1.33.2') },
      '1.33.2',
    ],
  ] as const) {
    it(`is ${what}`, async () => {
      assert.equal(await oldestWith(files), expected);
    });
  }

  it('is not guessed if the version file is damaged', async () => {
    await assert.rejects(oldestWith({ db: '', 'db.version': '' }), /db\.version must contain/);
  });

  it('is compared numerically, with a prerelease before its release', () => {
    const sorted = [
      '1.9.0',
      '1.31.0-99.0',
      '1.31.0-150.0',
      '1.31.0',
      '1.31.10',
      '1.100.0',
      '2.0.0',
    ];

    assert.deepEqual(sorted.toReversed().sort(compareVersions), sorted);
  });
});

async function oldestWith(files: Readonly<Record<string, string>>): Promise<string | undefined> {
  const folder = temporaryFolder('version');
  try {
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
    return (await oldestServerFor(join(folder, 'db'), join(folder, 'log')))?.version;
  } finally {
    await rm(folder, { recursive: true });
  }
}
