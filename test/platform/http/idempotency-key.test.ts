import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import * as fc from 'fast-check';
import { readIdempotencyKey } from '../../../src/platform/http/idempotency-key.ts';
import { Problem } from '../../../src/platform/http/problem.ts';

const read = (...rawHeaders: string[]): string =>
  readIdempotencyKey({ rawHeaders } as unknown as IncomingMessage);

const slugOf = (...rawHeaders: string[]): string => {
  try {
    return `accepted: ${read(...rawHeaders)}`;
  } catch (error) {
    if (error instanceof Problem) return error.type.slug;
    throw error;
  }
};

describe('Idempotency-Key', () => {
  it('is the same key with quotes and without', () => {
    assert.equal(read('Idempotency-Key', '"k"'), 'k');
    assert.equal(read('idempotency-KEY', 'k'), 'k');
  });

  it('is read in linear time, even if it is full of spaces', () => {
    const key = `a${' '.repeat(100_000)}b`;

    for (let n = 0; n < 100; n++) {
      assert.equal(slugOf('Idempotency-Key', key), 'idempotency-key-invalid');
    }
  });

  it('is missing if only another header has its value', () => {
    assert.equal(slugOf('X-Key', 'Idempotency-Key'), 'idempotency-key-missing');
    assert.equal(slugOf(), 'idempotency-key-missing');
  });

  it('may be any visible ASCII but a double quote, up to 255 characters, quoted or not', async () => {
    const visible = fc
      .array(fc.integer({ min: 0x21, max: 0x7e }), { minLength: 1, maxLength: 255 })
      .map((codes) => String.fromCharCode(...codes.filter((code) => code !== 0x22)))
      .filter((key) => key !== '');

    await fc.assert(
      fc.property(visible, (key) => {
        assert.equal(read('Idempotency-Key', key), key);
        assert.equal(read('Idempotency-Key', `"${key}"`), key);
      }),
    );
  });

  it('has surrounding spaces and tabs trimmed', () => {
    assert.equal(read('Idempotency-Key', ' \tk\t '), 'k');
  });

  for (const [what, value] of Object.entries({
    'an empty one': '',
    blanks: '   ',
    'empty quotes': '""',
    'a lone quote': '"',
    'a quote at the start': '"k',
    'a quote at the end': 'k"',
    'an inner quote': 'a"b',
    'an inner quote in quotes': '"a"b"',
    'an inner space': 'a b',
    'a space inside the quotes': '" k"',
    'an inner tab': 'a\tb',
    DEL: 'a\x7f',
    'a byte above ASCII': 'k\xe9',
    'a no-break space before it': '\xa0k',
    'a no-break space after it': 'k\xa0',
    '256 characters': 'x'.repeat(256),
    '256 characters in quotes': `"${'x'.repeat(256)}"`,
  })) {
    it(`is invalid with ${what}`, () => {
      assert.equal(slugOf('Idempotency-Key', value), 'idempotency-key-invalid');
    });
  }

  it('is invalid if it is sent twice, even with the same value', () => {
    for (const second of ['k', 'l', '']) {
      assert.equal(
        slugOf('Idempotency-Key', 'k', 'Accept', '*/*', 'idempotency-key', second),
        'idempotency-key-invalid',
      );
    }
  });
});
