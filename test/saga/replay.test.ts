import assert from 'node:assert/strict';
import { historyFiles, loadHistories } from '../support/history-files.js';
import { replayAll } from '../support/replay.js';
import { tripBundle } from '../support/trip-bundle.js';
import { TOUR_HISTORIES, TOUR_RECORDINGS } from './histories/recordings.js';

const files = historyFiles(TOUR_HISTORIES);

describe('replay of the library’s stored histories', () => {
  let results: Awaited<ReturnType<typeof replayAll>>;

  before(async () => {
    results = await replayAll(await tripBundle(), await loadHistories(TOUR_HISTORIES));
  });

  for (const file of files) {
    it(`replays ${file}`, () => {
      assert.ok(results.has(file), 'it was replayed');
      assert.ifError(results.get(file));
    });
  }

  it('has each recording', () => {
    const missing = Object.keys(TOUR_RECORDINGS).filter(
      (name) => !files.some((file) => file.endsWith(`/${name}.json`)),
    );

    assert.deepEqual(missing, []);
  });
});
