import assert from 'node:assert/strict';
import { encodeReturnUrl } from '../../../src/services/payment/stripe/return-url.ts';

describe('the return URL that Stripe gets', () => {
  for (const [given, sent = given] of [
    ['https://bücher.example/danke', 'https://xn--bcher-kva.example/danke'],
    [
      'https://shop.example/完了 1?q=é%20😀',
      'https://shop.example/%E5%AE%8C%E4%BA%86%201?q=%C3%A9%20%F0%9F%98%80',
    ],
    ['https://shop.example/?a={b}|50%#c#d', 'https://shop.example/?a=%7Bb%7D%7C50%25#c%23d'],
    ['shop://fertig/grüße?a=b cſ', 'shop://fertig/gr%C3%BC%C3%9Fe?a=b%20c%C5%BF'],
    ['https://Shop.example:443'],
    ['shop://done?order=%C3%A9'],
  ] as readonly (readonly [string, string?])[]) {
    it(`is ${sent} for ${given}`, () => {
      assert.equal(encodeReturnUrl(given), sent);
    });
  }
});
