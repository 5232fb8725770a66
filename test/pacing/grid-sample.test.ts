import { createRandom } from '../support/random.ts';
import { SEED } from '../support/seed.ts';
import { CELLS, itHolds } from './grid.ts';

const CELLS_PER_SCOPE = 2;

describe('a sample of the grid of rate limits', () => {
  const shuffled = createRandom(String(SEED), 'sample').shuffled(CELLS);
  for (const scope of new Set(CELLS.map((cell) => cell.scope)))
    itHolds(shuffled.filter((cell) => cell.scope === scope).slice(0, CELLS_PER_SCOPE));
});
