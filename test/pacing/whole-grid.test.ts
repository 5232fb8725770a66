import { CELLS, itHolds } from './grid.js';

describe('the whole grid of rate limits', () => {
  itHolds(CELLS);
});
