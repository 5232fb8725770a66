import { CELLS, itHolds } from './grid.ts';

describe('the whole grid of rate limits', () => {
  itHolds(CELLS);
});
