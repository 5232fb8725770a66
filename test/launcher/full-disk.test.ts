import assert from 'node:assert/strict';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { mock } from 'node:test';
import { fullDiskUnder, watchDisk } from '../../src/launcher/full-disk.ts';

const ROOMY = { bsize: 4_096, blocks: 1e6, bavail: 1e5, files: 1e6, ffree: 1e5 };

describe('the disk under DATA_DIR', () => {
  function setDisk(change: object): void {
    mock.method(fs, 'statfs', () => Promise.resolve({ ...ROOMY, ...change }));
    syncBuiltinESMExports();
  }
  afterEach(() => {
    mock.reset();
    syncBuiltinESMExports();
  });

  for (const [name, change, isFull] of [
    ['room', {}, false],
    ['no blocks left', { bavail: 0 }, true],
    ['too little for a file of Postgres’s log', { bavail: 1_000 }, true],
    ['no inodes left', { ffree: 0 }, true],
    ['no count of inodes', { files: 0, ffree: 0 }, false],
  ] as const) {
    it(`is ${isFull ? '' : 'not '}full with ${name}`, async () => {
      setDisk(change);

      assert.equal((await fullDiskUnder(tmpdir())) !== undefined, isFull);
    });
  }

  it('is named in the terminal', async () => {
    setDisk({ bavail: 0 });
    const lines: string[] = [];

    (await watchDisk('/data', (line) => lines.push(line)))();

    assert.deepEqual(lines, ['The disk under DATA_DIR (/data) is full. Free some space there.']);
  });
});
