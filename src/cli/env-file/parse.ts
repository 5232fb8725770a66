/** Node's own parser drops or cuts what it does not understand, and differs between versions. */
import { decodeText } from '../../platform/http/text.js';
import { holdsSecret, isOurs, setsOurs, wordsBeforeEquals } from './names.js';
import { bareValue, quotedValue, seemsUnfinished } from './values.js';
import type { Report } from './values.js';

export interface Assignment {
  readonly name: string;
  readonly value: string;
  readonly line: number;
  /** The value's quote character, if it has one. */
  readonly quote: string | undefined;
}

export type Warn = (line: number, flaw: string) => void;

/** White space within a line. */
const SPACE = /[^\S\n]*/.source;
const REST_OF_LINE = /[^\n]*/.source;
const COMMENT = `(?:#|;|//)${REST_OF_LINE}`;
const NAME = /(?:export[ \t]+)?(?<name>[\w.-]+)/.source;

/** It may span lines. */
const IN_QUOTES = /(?<quoted>"[^"]*"|'[^']*'|`[^`]*`)/.source;

/** If anything but a comment follows the closing quote, the value counts as bare. */
const VALUE = `(?:${SPACE}${IN_QUOTES}${SPACE}(?:${COMMENT})?|(?<bare>${REST_OF_LINE}))`;

/** A comment, an assignment, or any other line, which may be blank. */
const STATEMENT = new RegExp(
  `${SPACE}(?:${COMMENT}|${NAME}${SPACE}=${VALUE}|(?<other>${REST_OF_LINE}))(?:\\n|$)`,
  'g',
);

/** Lines for a shell that reads the same file. They have no value. */
const OF_SHELLS = /^(?:export(?:\s+[A-Z][A-Z\d_]*)+|set\s+[+-][\w ]+)\s*(?:#.*)?$/;

/** A text with spaces, a word, a variable's name, a [section] or a rule. None of them looks like part of a token. */
const HEADING =
  /\s|^(?:\p{Lu}?[\p{Ll}\p{Lo}]+:?|(?:[A-Z]+|[A-Z\d]+_[A-Z\d_]+):?|\[.*\]|[-=*]{2,}\p{L}+[-=*]{2,}|\W+)$/u;

/** @throws Error that names the line, if one of our settings would be lost or a secret cut. */
export function parseEnvFile(bytes: Uint8Array, warn: Warn): readonly Assignment[] {
  const text = decodeText(bytes, { fatal: false }).replaceAll(/\r\n?/g, '\n');
  const assignments: Assignment[] = [];
  let line = 1;
  const report: Report = {
    warn: (flaw) => warn(line, flaw),
    fail: (flaw) => {
      throw new Error(`line ${line}: ${flaw}.`);
    },
  };
  for (const { 0: statement, groups = {} } of text.matchAll(STATEMENT)) {
    const { name, quoted, bare = '', other } = groups;
    if (statement.includes('\0')) report.fail('save the file as UTF-8');
    const last = assignments.at(-1);
    if (other) skipLine(other.trim(), last?.line === line - 1 ? last : undefined, report);
    if (name !== undefined) {
      const value =
        quoted === undefined ? bareValue(name, bare, report) : quotedValue(quoted, report);
      if (value.includes('\ufffd') && isOurs(name))
        report[holdsSecret(name) ? 'fail' : 'warn'](`${name} is not UTF-8`);
      assignments.push({ name, value, line, quote: quoted?.charAt(0) });
    }
    line += statement.split('\n').length - 1;
  }
  return assignments;
}

function skipLine(text: string, above: Assignment | undefined, report: Report): void {
  if (isForAnotherProgram(text)) return;
  const rule = 'must be NAME=value, or a comment that begins with #';
  if (setsOurs(text)) report.fail(`it ${rule}`);
  if (above && continues(above, text))
    report.fail(`it seems to continue ${above.name}. Put the whole value on one line`);
  const isName = /^[A-Z_]+$/.test(text) && isOurs(text);
  report.warn(`${isName ? text : 'it'} is ignored. A line ${rule}`);
}

/**
 * Whether a line can be skipped, like `export PORT` or `Logging:Level=debug`. `set PORT=3000` cannot, because its value
 * would be lost.
 */
function isForAnotherProgram(text: string): boolean {
  return OF_SHELLS.test(text) || wordsBeforeEquals(text)?.some(isOurs) === false;
}

/** Whether an editor or a person seems to have wrapped the value. */
function continues({ name, value, quote }: Assignment, text: string): boolean {
  if (quote !== undefined || !isOurs(name)) return false;
  if (seemsUnfinished(value) || text.startsWith(',')) return true;
  const bare = text.replace(/\s+#.*/, '');
  if (holdsSecret(name) && value === '' && /^[a-z]+$/.test(bare)) return true;
  return (holdsSecret(name) || value === '') && !HEADING.test(bare);
}
