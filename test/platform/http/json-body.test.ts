import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { parseJson } from '../../../src/platform/http/parse-json.ts';
import { Problem } from '../../../src/platform/http/problem.ts';

const parse = (text: string): unknown => parseJson(Buffer.from(text));

function assertRejected(bytes: Uint8Array | string, slug: string): void {
  assert.throws(
    () => parseJson(Buffer.from(bytes as Uint8Array)),
    (error) => error instanceof Problem && error.type.slug === slug,
  );
}

describe('JSON bodies', () => {
  it('are read like JSON.parse if nothing is ambiguous', async () => {
    const member = fc
      .string({ unit: 'grapheme' })
      .filter((name) => !/^(__proto__|constructor|prototype)$/.test(name) && !name.includes('\0'));
    const text = fc.string({ unit: 'grapheme' }).filter((value) => !value.includes('\0'));
    const { value } = fc.letrec<{ value: unknown }>((tie) => ({
      value: fc.oneof(
        { depthSize: 'small', maxDepth: 8, withCrossShrink: true },
        fc.maxSafeInteger(),
        text,
        fc.boolean(),
        fc.constant(null),
        fc.array(tie('value'), { maxLength: 4 }),
        fc.dictionary(member, tie('value'), { maxKeys: 4 }),
      ),
    }));

    await fc.assert(
      fc.property(value, fc.constantFrom(0, 1, '\t'), (wanted, space) => {
        const sent = JSON.stringify(wanted, null, space);
        assert.deepEqual(parse(sent), JSON.parse(sent));
      }),
    );
  });

  for (const [what, body] of Object.entries({
    'an empty one': '',
    'white space alone': ' \n',
    'a cut one': '{"a":1',
    'two values': '{}{}',
    'a trailing comma': '{"a":1,}',
    'a comment': '{/* */"a":1}',
    'single quotes': "{'a':1}",
    NaN: '{"a":NaN}',
    'two byte order marks': '\ufeff\ufeff{"a":1}',
    'a no-break space between fields': '{"a":1,\u00a0"b":2}',
    'a control character in a string': '{"a":"\u0001"}',
    'a field twice': '{"a":1,"a":1}',
    'a field twice, once escaped': '{"a":1,"\\u0061":2}',
    'a field twice, deep inside': '[{"b":[{"a":1,"a":2}]}]',
    'a __proto__': '{"__proto__":{"amount":1}}',
    '__proto__, escaped': '{"\\u005f_proto__":{}}',
    constructor: '{"constructor":{"prototype":{}}}',
    '21 levels': `${'['.repeat(21)}${']'.repeat(21)}`,
    '30,000 levels': '['.repeat(30_000),
  })) {
    it(`are malformed with ${what}`, () => {
      assertRejected(body, 'malformed-json');
    });
  }

  for (const [what, bytes] of Object.entries({
    'a lone continuation byte': [0x22, 0x80, 0x22],
    'a cut sequence': [0x22, 0xe2, 0x82, 0x22],
    'an overlong slash': [0x22, 0xc0, 0xaf, 0x22],
    'a surrogate in UTF-8': [0x22, 0xed, 0xa0, 0x80, 0x22],
    Latin1: [0x22, 0xe9, 0x22],
    'UTF-16 without a byte order mark': [0x31, 0x00],
  })) {
    it(`are malformed with ${what}`, () => {
      assertRejected(Uint8Array.from(bytes), 'malformed-json');
    });
  }

  for (const [what, body] of Object.entries({
    'a fraction': '{"amount":1.5}',
    'a zero fraction': '{"amount":1000.0}',
    'an exponent': '{"amount":1e3}',
    '2^53': '{"amount":9007199254740992}',
    '2^53 + 1': '{"amount":9007199254740993}',
    'a huge number': `{"amount":${'9'.repeat(400)}}`,
    'U+0000 in a string': '{"a":"\\u0000"}',
    'U+0000 in a name': '{"\\u0000":1}',
    'half a surrogate pair': '{"a":"\\ud800"}',
    'the other half': '{"a":"x\\udc00"}',
  })) {
    it(`are not valid with ${what}`, () => {
      assertRejected(body, 'validation-failed');
    });
  }

  it('may have 20 levels, the largest safe integer and a whole surrogate pair', () => {
    const deepest = `${'['.repeat(20)}${']'.repeat(20)}`;

    assert.deepEqual(parse(deepest), JSON.parse(deepest));
    assert.equal(parse('-9007199254740991'), -9_007_199_254_740_991);
    assert.equal(parse('"\\ud83d\\ude00"'), '😀');
  });

  it('may begin with a byte order mark, in UTF-8 or UTF-16', () => {
    const littleEndian = (): Buffer => Buffer.from('\ufeff{"a":"é"}', 'utf16le');

    for (const bytes of [Buffer.from('\ufeff{"a":"é"}'), littleEndian(), littleEndian().swap16()]) {
      assert.deepEqual(parseJson(bytes), { a: 'é' });
    }
  });

  it('may write a whole number with a point or an exponent, unless it is an amount', () => {
    assert.deepEqual(parse('[2.0, 1E+1, 0.5e1, 200e-2]'), [2, 10, 5, 2]);
    for (const rounded of ['1.00000000000000001', '1e-400', '1e400']) {
      assertRejected(`{"quantity":${rounded}}`, 'validation-failed');
    }
  });

  it('may use the same field name in different objects', () => {
    assert.deepEqual(parse('[{"a":1},{"a":{"a":2}}]'), [{ a: 1 }, { a: { a: 2 } }]);
  });
});
