import assert from 'node:assert/strict';
import { rowOf } from '../../../src/cli/audit/csv.ts';
import { dayOrTime, periodInWords, periodOf, timeZone } from '../../../src/cli/audit/period.ts';

describe('the audit’s CSV', () => {
  for (const [cell, written] of [
    ['A-17', 'A-17'],
    [-500, '-500'],
    [null, ''],
    ['=1+1', "'=1+1"],
    ['+49 30', "'+49 30"],
    ['-2+3', "'-2+3"],
    ['@SUM(A1)', "'@SUM(A1)"],
    ['  =1', "'  =1"],
    ['＝1', "'＝1"],
    ['\tx', `"'\tx"`],
    ['a;=1', `"a;'=1"`],
    ['a\n=1', `"a\n'=1"`],
    ['a;"=1', `"a;'""=1"`],
    ['say "a, b"', '"say ""a, b"""'],
  ] as const) {
    it(`writes ${JSON.stringify(cell)} as ${JSON.stringify(written)}`, () => {
      assert.equal(rowOf([cell, 1]), `${written},1\r\n`);
    });
  }
});

describe('the audit’s period', () => {
  const now = new Date('2026-03-10T23:59:59Z');

  it('rejects a zone of three letters, and suggests a name', () => {
    for (const zone of ['BST', 'EST', 'ist', 'Pst'])
      assert.throws(() => timeZone(zone), /abbreviation.*such as Europe\/London/, zone);
  });

  it('accepts the abbreviations that mean what they say, and longer names', () => {
    for (const zone of ['UTC', 'utc', 'GMT', 'CET', 'EET', 'MET', 'WET', 'EST5EDT', 'Asia/Dhaka'])
      assert.equal(timeZone(zone), zone);
  });

  for (const [zone, day, from, hours] of [
    ['Asia/Tokyo', undefined, '2026-03-10T15:00:00Z', 24],
    ['Asia/Kathmandu', '2026-01-31', '2026-01-30T18:15:00Z', 24],
    ['Pacific/Kiritimati', '2026-01-31', '2026-01-30T10:00:00Z', 24],
    ['Europe/Berlin', '2026-10-25', '2026-10-24T22:00:00Z', 25],
    // This day had no midnight.
    ['America/Sao_Paulo', '2018-11-04', '2018-11-04T03:00:00Z', 23],
  ] as const) {
    it(`begins ${day ?? 'today'} in ${zone} at ${from}`, () => {
      const given = day && dayOrTime(day);
      const period = periodOf(given, given, now, zone);

      assert.deepEqual(period, {
        from: new Date(from),
        to: new Date(Date.parse(from) + hours * 3_600_000),
      });
      assert.ok(periodInWords(period, zone).endsWith(`to ${day ?? '2026-03-11'} in ${zone}`));
    });
  }

  for (const [from, to, expected] of [
    [undefined, undefined, 'from 2026-03-10 to 2026-03-10'],
    ['2026-03-01', undefined, 'from 2026-03-01 to 2026-03-10'],
    ['2026-04-01', undefined, 'from 2026-04-01 to 2026-04-01'],
    [undefined, '2026-02-28', 'from 2026-02-28 to 2026-02-28'],
    [undefined, '2026-03-11', 'from 2026-03-10 to 2026-03-11'],
    [
      '2026-03-01T00:00+01:00',
      '2026-03-01T09:30:00Z',
      'from 2026-02-28T23:00:00.000Z to 2026-03-01T09:30:00.000Z',
    ],
  ] as const) {
    it(`is ${expected} for ${from ?? 'no --from'} and ${to ?? 'no --to'}`, () => {
      assert.equal(
        periodInWords(periodOf(from && dayOrTime(from), to && dayOrTime(to), now)),
        expected,
      );
    });
  }
});
