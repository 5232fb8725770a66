/** `dotenv` reads the values. It silently drops or cuts what it does not understand, so the raw text is checked first. */
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { parse } from 'dotenv';
import { holdsSecret, isOurs } from './names.ts';

export interface Assignment {
  readonly name: string;
  readonly value: string;
  readonly line: number;
  /** The value's quote character, if it has one. */
  readonly quote: string | undefined;
}

/** White space within a line. */
const SPACE = /[^\S\n]*/.source;
const REST_OF_LINE = /[^\n]*/.source;
const COMMENT = `(?:#|;|//)${REST_OF_LINE}`;
const NAME = /(?:export[ \t]+)?(?<name>[\w.-]+)/.source;

/** It may span lines. As in `dotenv`, a quote after a backslash need not end it. */
const IN_QUOTES = /(?<quoted>(?<quote>["'`])(?:\\\k<quote>|(?!\k<quote>)[^])*?\k<quote>)/.source;

/** If anything but a comment follows the closing quote, the value counts as bare. */
const VALUE = `(?:${SPACE}${IN_QUOTES}${SPACE}(?:#${REST_OF_LINE})?|(?<bare>${REST_OF_LINE}))`;

/** A comment, an assignment, or any other line, which may be blank. */
const STATEMENT = new RegExp(
  `${SPACE}(?:${COMMENT}|${NAME}${SPACE}=${VALUE}|(?<other>${REST_OF_LINE}))(?:\\n|$)`,
  'g',
);

const ASSIGNED_NAME = new RegExp(`(?<=\\n)${SPACE}${NAME}${SPACE}=`, 'g');

interface Statement {
  readonly text: string;
  readonly name?: string;
  readonly quoted?: string;
  readonly quote?: string;
  /** A value without quotes, before its comment. */
  readonly bare: string;
  readonly other?: string;
}

/** @throws Error that names the line and never repeats its text, which may be a secret. */
export function parseEnvFile(bytes: Uint8Array): readonly Assignment[] {
  const content = legacyHookDecode(bytes).replaceAll(/\r\n?/g, '\n');
  const assignments: Assignment[] = [];
  let line = 1;
  for (const { 0: text, groups = {} } of content.matchAll(STATEMENT)) {
    const { name, quote } = groups;
    const bare = (groups['bare'] ?? '').replace(/\s#.*/s, '').trim();
    const flaw = flawOf({ ...groups, text, bare }, assignments.at(-1));
    if (flaw !== undefined) throw new Error(`line ${line}: ${flaw}.`);
    if (name !== undefined) {
      // `dotenv` would cut at the #, and this may be the token of a user's own service.
      const [value = ''] = bare.includes('#') ? [bare] : Object.values(parse(text));
      assignments.push({ name, value, line, quote });
    }
    line += text.split('\n').length - 1;
  }
  return assignments;
}

/** Other programs allow names that `dotenv` skips, such as `Logging:Level` and `hosts[0]`. */
function isForeignAssignment(text: string): boolean {
  const [, name] = /^([A-Za-z_][\w.:()[\]-]*)=[^=]/.exec(text) ?? [];
  return name !== undefined && !name.split(/\W/).some(isOurs);
}

/** Whether an unquoted value begins with a bracket that its line does not close. */
const opensJson = ({ value, quote }: Assignment): boolean =>
  quote === undefined &&
  /^[{[]/.test(value) &&
  value.split(/[{[]/).length > value.split(/[}\]]/).length;

function flawOf(
  { text, name, quoted = '', quote, bare, other }: Statement,
  previous: Assignment | undefined,
): string | undefined {
  if (text.includes('\0')) return 'save the file as UTF-8';
  if (other && !isForeignAssignment(other)) {
    return previous && opensJson(previous)
      ? `the value of ${previous.name} seems to go on from line ${previous.line}. Enclose all of it in single quotes`
      : 'it must be NAME=value, or a comment that begins with #';
  }
  if (name === undefined) return undefined;
  const inner = Array.from(quoted.matchAll(ASSIGNED_NAME), ([, one = '']) => one).find(isOurs);
  if (inner) return `the value of ${name} includes the line of ${inner}. Close its quote`;
  if (!isOurs(name)) return undefined;
  if (/^["'`]/.test(bare) || (quote && quoted.slice(1, -1).includes(quote)))
    return `the value of ${name} must end with its quote. Enclose it in a kind of quote that it lacks`;
  if (bare.includes('#'))
    return `the # in ${name} is ambiguous. Quote the value, or put a space before a comment`;
  // The rest of a wrapped list, such as `b=http://b`, would pass for an assignment.
  if (holdsSecret(name) && /[,\\]$/.test(bare))
    return `${name} seems to continue on the next line. Write it on one line, or quote it`;
  if ((quoted + bare).includes('\ufffd')) return `${name} is not UTF-8. Save the file as UTF-8`;
  return undefined;
}
