/**
 * The prefixes of the card networks (ISO/IEC 7812), by the length that their numbers usually have. Rare lengths are
 * left out, because shop ids have them too: one in ten numbers has a valid Luhn digit.
 */
const ISSUERS: Readonly<Record<number, RegExp>> = {
  // Diners Club.
  14: /^(?:30[0-59]|3[689])/,
  // American Express.
  15: /^3[47]/,
  // Visa, Mastercard, Mir, Diners Club, JCB, Discover, UnionPay, Maestro and RuPay.
  16: /^(?:4|5[0-8]|222[1-9]|22[3-9]|2[3-6]|27[01]|2720|220[0-4]|30[0-59]|3[689]|352[89]|35[3-8]|6[0235]|64[4-9]|67|8[12])/,
  // UnionPay.
  19: /^62/,
};

/** No card number is shorter or, with separators, expiry date and CVC, longer. These bound the work per string. */
const MIN_LENGTH = 14;
const MAX_LENGTH = 128;

const STARTS_WITH_DIGITS = new RegExp(`^(?: ?\\d){${MIN_LENGTH}}`);

const SEPARATORS = /[\s\p{Pd}\p{Cf}\u2212._/|,;]+/gu;

/** Two numbers that punctuation joins, such as 5512345678907_001. No card is written in such long groups. */
const COMPOSITE_ID = /^(?:\d{7,13}[._/]\d+|\d+[._/]\d{7,})$/;

/** What may follow the number, with each run of separators as one space. Either part may have a label. */
const EXPIRY = String.raw`(?:exp[a-z]*[ :=]*)?(?:(?:0?[1-9]|1[0-2]) ?(?:20)?\d\d|20\d\d (?:0[1-9]|1[0-2]))`;
const CVC = String.raw`(?:(?:cv[cv]2?|cid)[ :=]*)?\d{3,4}`;
const TAIL = new RegExp(`^(?:[ :]+(?:${EXPIRY}(?:[ :]+${CVC})?|${CVC}(?:[ :]+${EXPIRY})?))?$`, 'i');

export type JsonPath = readonly (string | number)[];

/**
 * Looks for a card number in all strings and field names of a JSON value.
 *
 * @param isExempt tells whether the string at a path may look like one.
 * @returns the path of the string, or of the object that has such a field name.
 */
export function findCardNumber(
  value: unknown,
  isExempt: (path: JsonPath) => boolean,
  path: JsonPath = [],
): JsonPath | undefined {
  if (typeof value === 'string') return isCardNumber(value) && !isExempt(path) ? path : undefined;
  if (typeof value !== 'object' || value === null) return undefined;
  for (const [name, part] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    if (typeof name === 'string' && isCardNumber(name)) return path;
    const found = findCardNumber(part, isExempt, [...path, name]);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Tells whether a whole text is a card number: an issuer's prefix, its usual length and a valid Luhn digit.
 * Separators and a trailing expiry date or CVC are ignored. Digits inside a longer id do not count.
 */
export function isCardNumber(text: string): boolean {
  if (text.length < MIN_LENGTH || text.length > MAX_LENGTH) return false;
  if (COMPOSITE_ID.test(text)) return false;
  // NFKC turns full-width digits into plain ones.
  const plain = text.normalize('NFKC').replaceAll(SEPARATORS, ' ').trim();
  if (!STARTS_WITH_DIGITS.test(plain)) return false;
  return Object.entries(ISSUERS).some(([length, issuer]) => {
    const [number = ''] = new RegExp(`^(?: ?\\d){${length}}`).exec(plain) ?? [];
    const digits = number.replaceAll(' ', '');
    return issuer.test(digits) && hasLuhnDigit(digits) && TAIL.test(plain.slice(number.length));
  });
}

/** ISO/IEC 7812-1, annex B: every second digit from the right is doubled. */
function hasLuhnDigit(digits: string): boolean {
  let sum = 0;
  for (let index = 1; index <= digits.length; index += 1) {
    const value = (digits.charCodeAt(digits.length - index) - 48) * (index % 2 === 1 ? 1 : 2);
    sum += value > 9 ? value - 9 : value;
  }
  return sum % 10 === 0;
}
