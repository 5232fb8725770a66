import { printParseErrorCode, visit } from 'jsonc-parser';
import type { JSONPath } from 'jsonc-parser';
import { bodyField } from './field-names.ts';
import { Problem } from './problem.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';
import { decodeText } from './text.ts';

/** The deepest valid body has four levels. Without a limit, a parser or validator could overflow the stack. */
const MAX_DEPTH = 20;

const RESERVED_NAMES = new Set(['__proto__', 'constructor', 'prototype']);

const NUMBER = /^-?(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i;

/**
 * Reads a JSON body so that two bodies are equal only if their senders meant the same.
 *
 * `JSON.parse` alone turns invalid UTF-8 into U+FFFD, keeps the last of two equal fields and rounds large numbers.
 * Different requests would then share one fingerprint, so each of these is rejected. A number in `metadata` is an ID
 * or a label, so it becomes the text that the sender wrote.
 *
 * @throws Problem `malformed-json` with a position, or `validation-failed` with a field.
 */
export function parseJson(bytes: Uint8Array): unknown {
  const text = decode(bytes);
  const labels = check(text);
  try {
    const body = JSON.parse(text) as { metadata: Record<string, unknown> };
    for (const [key, written] of labels) body.metadata[key] = written;
    return body;
  } catch {
    // Its message would quote the body.
    throw malformed('The body is not JSON.');
  }
}

function decode(bytes: Uint8Array): string {
  if (bytes.length === 0) throw malformed('The body is empty.');
  try {
    return decodeText(bytes, { fatal: true });
  } catch {
    const text = decodeText(bytes, { fatal: false });
    throw malformed(`The body is not UTF-8 at ${positionIn(text, text.indexOf('\ufffd'))}.`);
  }
}

/**
 * Finds what `JSON.parse` does not report. A syntax error takes precedence over an invalid value.
 *
 * @returns the numbers in `metadata` as they are written, by key.
 */
function check(text: string): ReadonlyMap<string, string> {
  const labels = new Map<string, string>();
  const names: Set<string>[] = [];
  let invalid: string | undefined;
  const enter = (offset: number): void => {
    if (names.push(new Set()) <= MAX_DEPTH) return;
    const at = positionIn(text, offset);
    throw malformed(`The body is nested deeper than ${MAX_DEPTH} levels at ${at}.`);
  };
  const leave = (): void => void names.pop();
  visit(
    text,
    {
      onObjectBegin: enter,
      onObjectEnd: leave,
      onArrayBegin: enter,
      onArrayEnd: leave,
      onObjectProperty: (name, _offset, _length, _line, _column, parent) => {
        const field = (): string => bodyField([...parent(), name]);
        if (names.at(-1)?.has(name)) throw malformed(`${field()} is given twice.`);
        if (RESERVED_NAMES.has(name)) throw malformed(`${field()} has a reserved name.`);
        names.at(-1)?.add(name);
        const flaw = stringFlaw(name);
        if (flaw !== undefined) invalid ??= `The name of ${field()} ${flaw}.`;
      },
      onLiteralValue: (value: unknown, offset, length, _line, _column, path) => {
        let flaw = stringFlaw(String(value));
        if (typeof value === 'number') {
          const written = text.slice(offset, offset + length);
          const [field, key] = path();
          const isLabel = names.length === 2 && field === 'metadata' && typeof key === 'string';
          if (isLabel) labels.set(key, written);
          else flaw = numberFlaw(written, path());
        }
        if (flaw !== undefined) invalid ??= `${bodyField(path())} ${flaw}.`;
      },
      onError: (code, offset) => {
        const cause = printParseErrorCode(code).replaceAll(/\B[A-Z]/g, ' $&');
        const at = positionIn(text, offset);
        throw malformed(`The body is not JSON: ${cause.toLowerCase()} at ${at}.`);
      },
    },
    { disallowComments: true, allowTrailingComma: false },
  );
  if (invalid !== undefined) {
    throw new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail: invalid });
  }
  return labels;
}

/** Postgres stores no U+0000, and UTF-8 has no form for half a surrogate pair. */
function stringFlaw(value: string): string | undefined {
  if (value.includes('\u0000')) return 'contains U+0000';
  return value.isWellFormed() ? undefined : 'contains a lone surrogate';
}

/** A whole number may be written as `2.0`, unless it is money. The schema rejects a fraction that survives parsing. */
function numberFlaw(written: string, path: JSONPath): string | undefined {
  const [, whole = '', fraction = '', exponent = '0'] = NUMBER.exec(written) ?? [];
  if (path.at(-1) === 'amount' && /[.e]/i.test(written)) {
    return 'must have no decimal point or exponent, because it could then mean major units. Send minor units: 1999 for 19.99 USD';
  }
  const value = Number(written);
  if (Math.abs(value) > Number.MAX_SAFE_INTEGER) return 'is too large for an exact JSON number';
  const decimals = (whole + fraction).slice(Math.max(0, whole.length + Number(exponent)));
  return Number.isInteger(value) && /[1-9]/.test(decimals) ? 'must be a whole number' : undefined;
}

/** Lines and columns count from 1, the position from 0. */
function positionIn(text: string, offset: number): string {
  const lines = text.slice(0, offset).split(/\r\n?|\n/);
  return `line ${lines.length}, column ${(lines.at(-1) ?? '').length + 1} (position ${offset})`;
}

const malformed = (detail: string): Problem =>
  new Problem(PROTOCOL_PROBLEMS['malformed-json'], { detail });
