import assert from 'node:assert/strict';
import { parseMoment } from '../../src/util/moment.ts';

describe('a time with an offset', () => {
  for (const text of [
    '2020-01-31T09:30:00+09:00',
    '2020-01-31T09:30:00+0900',
    '2020-01-31T09:30+09',
    '2020-01-31T09:30:00 0900',
    '2020-01-31 09:30:00 +0900',
    '2020-01-31 09:30:00  0900',
    '2020-01-31T06:00:00,000999+0530',
    '2020-01-30T19:30:00−05',
    '2020-01-30T21-0330',
    '20200131T093000+0900',
    '2020-01-31t00:30:00z',
  ]) {
    it(`is read from ${text}`, () => {
      assert.equal(parseMoment(text)?.from.toISOString(), '2020-01-31T00:30:00.000Z');
    });
  }

  for (const text of [
    '2020-01-31 09:30',
    '2020-01-31T09:30+9',
    '2020-01-31T09:30+2400',
    '20200230',
  ]) {
    it(`is not guessed from ${text}`, () => {
      assert.equal(parseMoment(text), undefined);
    });
  }
});
