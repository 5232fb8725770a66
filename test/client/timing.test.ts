import assert from 'node:assert/strict';
import { retryAfterMs } from '../../src/client/timing.ts';

const NOW = ['Mon, 04 Jan 2027 15:45:02 GMT', 'Mon Jan  4 15:45:02 2027'];
const IN_7_SECONDS = [
  'Mon, 04 Jan 2027 15:45:09 GMT',
  'Monday, 04-Jan-27 15:45:09 GMT',
  'Mon Jan  4 15:45:09 2027',
  '2027-01-04T15:45:09Z',
  'Mon Jan 04 07:45:09 PST 2027',
  'Mon Jan 04 17:45:09 GMT+02:00 2027',
];

describe('the client’s reading of Retry-After', () => {
  const { TZ } = process.env;

  after(() => {
    if (TZ === undefined) delete process.env['TZ'];
    else process.env['TZ'] = TZ;
  });

  for (const zone of ['Asia/Tokyo', 'America/Los_Angeles']) {
    it(`gives the same delay for each form of a date in ${zone}`, () => {
      process.env['TZ'] = zone;

      for (const date of NOW) {
        for (const value of IN_7_SECONDS) {
          const headers = new Headers({ date, 'retry-after': value });

          assert.equal(retryAfterMs(headers), 7_000, `${value} at ${date}`);
        }
      }
    });
  }
});
