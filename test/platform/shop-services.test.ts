import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import { SHOP_FIELD_FLAWS } from '../../src/platform/downstream/details.ts';

describe('ORDER_CHECKS and ORDER_STEPS', () => {
  it('keep their order, credentials, query and last slash, and use the proxy', () => {
    const { check } = parseConfig({
      ORDER_CHECKS: ' z-1 = https://shop:p%2Cw@risk.test/check/?key=a=b , 2=http://b.test/x,',
      OUTBOUND_PROXY: 'on',
      HTTPS_PROXY: 'http://proxy.test',
    }).shopServices;

    assert.deepEqual(
      check.map(({ name, url, path, login, query }) => [name, url + path, login, query]),
      [
        ['z-1', 'https://risk.test/check/', 'shop:p,w', 'key=a=b'],
        ['2', 'http://b.test/x', undefined, undefined],
      ],
    );
    assert.equal(check[0]?.proxy?.httpsProxy, 'http://proxy.test');
  });

  it('may come from a file with one entry per line', async () => {
    const folder = temporaryFolder('steps');
    const ORDER_STEPS_FILE = join(folder, 'steps');
    await writeFile(ORDER_STEPS_FILE, '\uFEFFa=http://a.test,\r\n\r\nb=http://b.test\r\n');

    const { custom } = parseConfig({ ORDER_STEPS_FILE }).shopServices;

    await rm(folder, { recursive: true });
    assert.deepEqual(
      custom.map(({ name }) => name),
      ['a', 'b'],
    );
  });

  it('may have retired entries beyond the limit of ten', () => {
    const active = Array.from({ length: 10 }, (_, n) => `s${n}=http://a.test`).join();

    const { custom } = parseConfig({
      ORDER_STEPS: `old:retired = http://a.test,${active},older:retired=http://a.test`,
    }).shopServices;

    assert.deepEqual(
      custom.filter(({ isRetired }) => isRetired).map(({ name }) => name),
      ['old', 'older'],
    );
  });

  for (const [list, expected] of [
    ['a:retire=http://SECRET@a.test', /entry 1 must be name=URL.*write name:retired=URL/],
    ['a=http://a.test,a:retired=http://b.test', /entry 2 \(a\) has the name of an earlier/],
    ['a=http://a.test/x;b:retired=http://b.test', /Separate entries with commas/],
    ['https://shop:SECRET@a.test?key=SECRET', /entry 1 must be name=URL/],
    ['Points=https://shop:SECRET@a.test', /entry 1 \(Points\) must be name=URL/],
    ['a=http://a.test,a=http://SECRET@b.test', /entry 2 \(a\) has the name of an earlier/],
    ['a=ftp://shop:SECRET@a.test', /entry 1 \(a\) must have a URL/],
    ['a=', /entry 1 \(a\) must have a URL/],
    ['a=http://shop:x,SECRET=y@a.test', /entry 1 \(a\) .*%2C/],
    ['a=http://shop:1,SECRET=y@a.test', /entry 2 must be name=URL/],
    ['a=http://shop:1#SECRET@a.test', /entry 1 \(a\) has a # or an @/],
    ['a=http://a.test/x b=http://b.test', /Separate entries with commas/],
    ['a=http://a.test/x;b=http://b.test', /Separate entries with commas/],
    ['"a=http://a.test"', /Remove quotes/],
    [
      Array.from({ length: 11 }, (_, n) => `s${n}=http://a`).join(),
      /entry 11 \(s10\) is past the limit of 10/,
    ],
  ] as const) {
    it(`refuse ${list}, and print no secret`, () => {
      assert.throws(
        () => parseConfig({ ORDER_STEPS: list }),
        ({ message }: Error) =>
          expected.test(message) && message.includes('ORDER_STEPS') && !message.includes('SECRET'),
      );
    });
  }
});

describe('the details of a step', () => {
  it('may be any object of up to 2,048 bytes', () => {
    for (const details of [{}, { a: 'é'.repeat(1_020) }, { a: [null, { b: 1.5 }], '': '\\u0000' }])
      assert.equal(SHOP_FIELD_FLAWS.details(details), undefined);
  });

  it('are unusable if they would not be stored as they were sent', () => {
    for (const details of [
      'a',
      [],
      { a: 'é'.repeat(1_021) },
      { 'a\0': 1 },
      { a: ['\uD800'] },
      { a: 9.4e21 },
    ])
      assert.ok(SHOP_FIELD_FLAWS.details(details), JSON.stringify(details));
  });
});
