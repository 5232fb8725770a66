import assert from 'node:assert/strict';
import { keepTrying } from '../../src/util/keep-trying.ts';

describe('keepTrying', () => {
  const err = new Error('down');

  it('warns of a failure, and returns the result of the next try', async () => {
    const warnings: unknown[] = [];
    const logger = { warn: (...warning: unknown[]) => warnings.push(warning) };
    const act = () => (warnings.length === 0 ? Promise.reject(err) : Promise.resolve('up'));

    const result = await keepTrying('connect', act, logger, new AbortController().signal);

    assert.deepEqual(
      [result, warnings],
      ['up', [[{ err }, 'cannot connect; retrying in 2000 ms']]],
    );
  });

  it('tries no more after a stop', async () => {
    const stopping = new AbortController();
    let tries = 0;
    const act = (): Promise<string> => {
      tries += 1;
      return Promise.reject(err);
    };

    const result = await keepTrying(
      'connect',
      act,
      { warn: () => stopping.abort() },
      stopping.signal,
    );

    assert.deepEqual([result, tries], [undefined, 1]);
  });
});
