/** Keeps text in a CSV file from running as a formula in a spreadsheet. */

/** A spreadsheet may split a row at semicolons, tabs or line breaks, despite quotes. */
const CELL_START = String.raw`(?<=^|[;\t\r\n])`;
const FORMULA = String.raw`(?=[\s"']*[=+\-@＝＋－＠])`;
const CONTROL = String.raw`(?='*[\t\r\n])`;

const UNESCAPED = new RegExp(`${CELL_START}${FORMULA}|^${CONTROL}`, 'g');
const ESCAPED = new RegExp(`${CELL_START}'${FORMULA}|^'${CONTROL}`, 'g');

/** A cell with a separator of any dialect, or with outer spaces. */
export const NEEDS_QUOTES = /[,;\t\r\n]|^\s|\s$/;

/** Puts an apostrophe before each formula, also if it has one already, so that `unescapeFormulas` restores any text. */
export const escapeFormulas = (text: string): string => text.replaceAll(UNESCAPED, "'");

export const unescapeFormulas = (text: string): string => text.replaceAll(ESCAPED, '');
