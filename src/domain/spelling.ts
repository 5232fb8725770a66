/** The ways in which keyboards, mail programs and spreadsheets change a text that still looks the same. */

const INVISIBLE = /\p{Default_Ignorable_Code_Point}/gu;

/** Removes invisible characters, and replaces typographic quotes, dashes and spaces by those of ASCII. */
export const plainSpelling = (text: string): string =>
  text
    .replaceAll(INVISIBLE, '')
    .replaceAll(/[‘’‚‛ʼ′´]/g, "'")
    .replaceAll(/[“”„″]/g, '"')
    .replaceAll(/[\u2010-\u2015\u2212]/g, '-')
    .replaceAll(/\s+/g, ' ')
    .trim();

/** Equal for two texts that a person would take for the same. It also ignores case and width. */
export const looseSpelling = (text: string): string =>
  plainSpelling(text).normalize('NFKC').toUpperCase().toLowerCase();

/** Quotes a text, and escapes what a reader could not see. */
export const visibleSpelling = (text: string): string =>
  JSON.stringify(text).replaceAll(
    /[\p{Default_Ignorable_Code_Point}\p{Control}]|[^\S ]/gu,
    (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`,
  );
