import assert from 'node:assert/strict';
import { historyFiles } from '../support/history-files.js';
import { itReplays } from '../support/stored-replays.js';
import { tripBundle } from '../support/trip-bundle.js';
import { TOUR_HISTORIES, TOUR_RECORDINGS } from './histories/recordings.js';

const files = historyFiles(TOUR_HISTORIES);

describe('replay of the library’s stored histories', () => {
  itReplays(TOUR_HISTORIES, files, tripBundle);

  it('has each recording', () => {
    const missing = Object.keys(TOUR_RECORDINGS).filter(
      (name) => !files.some((file) => file.endsWith(`/${name}.json`)),
    );

    assert.deepEqual(missing, []);
  });
});
