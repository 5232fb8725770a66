import assert from 'node:assert/strict';
import { historyFiles } from '../support/history-files.ts';
import { itReplays } from '../support/stored-replays.ts';
import { tripBundle } from '../support/trip-bundle.ts';
import { SALE_RECORDINGS, TOUR_HISTORIES, TOUR_RECORDINGS } from './histories/recordings.ts';

const files = historyFiles(TOUR_HISTORIES);

describe('replay of the library’s stored histories', () => {
  itReplays(TOUR_HISTORIES, files, tripBundle);

  it('has each recording', () => {
    const missing = Object.keys({ ...TOUR_RECORDINGS, ...SALE_RECORDINGS }).filter(
      (name) => !files.some((file) => file.endsWith(`/${name}.json`)),
    );

    assert.deepEqual(missing, []);
  });
});
