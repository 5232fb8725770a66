const DIGITS = Array.from({ length: 10 }, (_, digit) => digit.toLocaleString());

/** Replaces the digits of this process's locale with 0 to 9. */
export const withAsciiDigits = (text: string): string =>
  DIGITS.reduce((result, digit, value) => result.replaceAll(digit, String(value)), text);
