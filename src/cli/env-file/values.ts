/** Reads the value of an assignment. If it is in doubt, it reads as in Node, unless that would cut a secret. */
import { holdsSecret, isOurs, setsOurs } from './names.js';

/** Takes what is wrong with a line. A flaw never repeats the line's text, which may be a secret. */
export interface Report {
  readonly warn: (flaw: string) => void;
  readonly fail: (flaw: string) => never;
}

/** What may follow a quoted secret without being part of it, as in `"tok";` or `"tok" (live)`. */
const REMARK = /^[;,]?(?:\s[\p{L}\s()-]*)?(?:\s#.*)?$/u;

export const seemsUnfinished = (value: string): boolean => /[,\\]$/.test(value);

export function quotedValue(quoted: string, report: Report): string {
  const inner = Array.from(
    quoted.matchAll(/\n[ \t]*(?:export +)?(\w+)=/g),
    ([, name = '']) => name,
  );
  const swallowed = inner.find(isOurs);
  if (swallowed) report.warn(`the quoted value includes the line of ${swallowed}. Close its quote`);
  return (quoted.startsWith('"') ? quoted.replaceAll('\\n', '\n') : quoted).slice(1, -1);
}

export function bareValue(name: string, written: string, report: Report): string {
  const value = written.replace(/\s#.*/s, '').trim();
  if (!isOurs(name)) return value;
  if (/^["'`]/.test(value)) return badlyQuotedValue(name, written.trim(), report);
  if (holdsSecret(name) && seemsUnfinished(value))
    report.warn(`${name} seems to continue, but a value without quotes ends with its line`);
  const hashAt = value.indexOf('#');
  if (hashAt < 0) return value;
  const [kept, dropped] = [value.slice(0, hashAt), value.slice(hashAt + 1)];
  const advice = 'Quote the value, or put a space before a comment';
  if (mayCutSecret(name, kept, dropped)) report.fail(`the # in ${name} is ambiguous. ${advice}`);
  report.warn(`${name} ends at its #. ${advice}`);
  return kept;
}

function badlyQuotedValue(name: string, written: string, report: Report): string {
  const end = written.indexOf(written.charAt(0), 1) + 1;
  const rest = written.slice(end);
  if ((holdsSecret(name) && !REMARK.test(rest)) || setsOurs(rest)) {
    report.fail(
      `the value of ${name} must end with its quote. Enclose it in a kind of quote that it lacks`,
    );
  }
  if (end === 0) {
    report.warn(`the quote in ${name} is not closed, so it is part of the value`);
    return written;
  }
  report.warn(`${name} ends at its second quote, and the rest of the line is ignored`);
  return quotedValue(written.slice(0, end), report);
}

function mayCutSecret(name: string, kept: string, dropped: string): boolean {
  const beginsComment = /^\s/.test(dropped) && !name.endsWith('PASSWORD');
  if (/_(?:TOKEN|KEYS?)$/.test(name) || !kept.includes('://'))
    return holdsSecret(name) && !beginsComment;
  const mayEndInPassword =
    /:\/\/[^@/]*$/.test(kept) && !/:\d+$/.test(kept) && dropped.includes('@');
  if (mayEndInPassword || /^\S*@/.test(dropped)) return true;
  if (beginsComment || !holdsSecret(name)) return false;
  if (!/_(?:URL|PROXY)$/.test(name)) return true;
  // In the query of a web address, any parameter may be a token.
  const isPostgres = kept.startsWith('postgres');
  return kept.includes('?') && (!isPostgres || /password=/i.test(kept + dropped));
}
