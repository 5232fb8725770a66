import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { startChild } from '../../src/launcher/process/child.ts';
import { until } from '../support/until.ts';

/** Writes numbered lines until SIGTERM, and then a last line. */
const TALKER = `
  let line = 0;
  setInterval(() => console.log('line ' + ++line), 1);
  process.on('SIGTERM', () => console.log('the end') ?? process.exit());
`;

describe('a long-running process', () => {
  it('keeps writing whole lines after its log is rotated, and its last output can be read', async () => {
    const folder = temporaryFolder('log');
    const logFile = join(folder, 'talker.log');
    const lines = async (path = logFile) => (await readFile(path, 'utf8')).split('\n').slice(0, -1);
    const command = { command: process.execPath, args: ['-e', TALKER], env: {} };
    // The log already has the output of an earlier process.
    await (
      await startChild({ ...command, args: ['-p', '"x".repeat(1000)'], logFile })
    ).exited;
    const child = await startChild({ ...command, logFile });
    await until(async () => (await lines()).length > 10);

    await child.rotateLog(100);
    await until(async () => (await lines()).length > 0);
    await child.stop('SIGTERM', 10_000);

    assert.ok((await lines(`${logFile}.1`)).includes('line 1'));
    const left = await lines();
    assert.equal(left.pop(), 'the end');
    for (const line of left) assert.match(line, /^line \d+$/);
    assert.match(await child.output(), /^line \d+\n[^]*the end\n$/);
    await rm(folder, { recursive: true });
  });
});
