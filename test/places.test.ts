import assert from 'node:assert/strict';
import { createPlaces } from '../src/worker/places.js';

const LIMITS = { inFlight: 1, waiting: 1, waitMs: 1_000_000, holdMs: 1_000_000 };

describe('places', () => {
  it('go to the next in line when they are given back', async () => {
    const places = createPlaces('places', LIMITS);
    const got: string[] = [];
    const take = async (name: string): Promise<boolean> => {
      const hasPlace = await places.take(name);
      if (hasPlace) got.push(name);
      return hasPlace;
    };

    assert.equal(await take('first'), true);
    const second = take('second');
    assert.equal(await take('third'), false, 'one may wait');
    assert.deepEqual(got, ['first']);
    places.giveBack('someone else');
    places.giveBack('first');

    assert.equal(await second, true);
  });

  it('are not waited for longer than the limit', async () => {
    const places = createPlaces('places', { ...LIMITS, waitMs: 10 });
    await places.take('first');

    assert.equal(await places.take('second'), false);
  });

  it('are taken at once or not at all by who is in a hurry', async () => {
    const places = createPlaces('places', LIMITS);

    assert.equal(await places.take('first', 0), true);
    assert.equal(await places.take('second', 0), false);
  });

  it('come back by themselves where nobody gives them back', async () => {
    const places = createPlaces('places', { ...LIMITS, holdMs: 10 });
    await places.take('first');

    assert.equal(await places.take('second'), true);
  });

  it('are held once by a name that asks twice', async () => {
    const places = createPlaces('places', { ...LIMITS, inFlight: 2 });
    await places.take('first');
    await places.take('first');

    assert.equal(await places.take('second'), true);
  });
});
