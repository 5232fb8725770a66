import { isAscii } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { isEmptyAllowed } from './no-body.ts';
import { parseJson } from './parse-json.ts';
import { Problem } from './problem.ts';
import { PROTOCOL_PROBLEMS } from './protocol-problems.ts';
import { utf16Of } from './text.ts';
import { rawValues } from './well-formed.ts';

/** `application/json`, a type with the `+json` suffix of RFC 6839, or the older `text/json`. */
const JSON_TYPE = /^(?:application\/(?:[\w.-]+\+)?json|text\/json)(?=[ \t;]|$)/i;

/** RFC 9110, 5.6.6 and 8.3.1. Parameters other than the charset say nothing about JSON. */
const PARAMETERS =
  /^[ \t]*(?:;[ \t]*(?:[\w!#$%&'*+.^`|~-]+=(?:[\w!#$%&'*+.^`|~-]+|"(?:[^"\\]|\\.)*")[ \t]*)?)*$/;
const PARAMETER = /;[ \t]*([^=;\s][^=;]*)=("(?:[^"\\]|\\.)*"|[^;\s]*)/g;

/** Charsets that agree with UTF-8 on ASCII. Java's HTTP clients name one by default. */
const ASCII_SUPERSET = /^(?:(?:us-)?ascii|iso[-_]?8859-\d+|latin-?1|(?:windows-|cp)125\d)$/i;

/** Makes JSON the only body that the server reads. */
export function acceptStrictJson(app: FastifyInstance): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser(
    JSON_TYPE,
    { parseAs: 'buffer' },
    (
      request: FastifyRequest,
      body: Buffer,
      done: (error: Error | null, value?: unknown) => void,
    ) => {
      try {
        if (body.length === 0 && isEmptyAllowed(request.raw)) {
          done(null, null);
          return;
        }
        const detail = whyUnsupported(request.raw, body);
        if (detail !== undefined) {
          throw new Problem(PROTOCOL_PROBLEMS['unsupported-media-type'], { detail });
        }
        done(null, parseJson(body));
      } catch (error) {
        done(error as Error);
      }
    },
  );
}

/** @returns undefined if the headers leave only one way to read the bytes. */
function whyUnsupported(request: IncomingMessage, body: Buffer): string | undefined {
  if (rawValues(request, 'content-encoding').some((coding) => !/^(?:identity)?$/i.test(coding))) {
    return 'Content-Encoding is not supported. Send the body uncompressed.';
  }
  const [type = '', ...others] = new Set(rawValues(request, 'content-type'));
  const parameters = type.replace(JSON_TYPE, '');
  if (others.length > 0 || !JSON_TYPE.test(type) || !PARAMETERS.test(parameters)) {
    return 'Content-Type is missing or malformed, or has several values. Send "Content-Type: application/json".';
  }
  const isReadable = [...parameters.matchAll(PARAMETER)].every(
    // RFC 8187 also allows `charset*`.
    ([, name = '', value = '']) => !/^charset\*?$/i.test(name) || fits(value, body),
  );
  return isReadable ? undefined : 'The charset in Content-Type is not supported. Send UTF-8.';
}

function fits(parameter: string, body: Buffer): boolean {
  const charset = parameter.replace(/^"(.*)"$/, '$1').toLowerCase();
  if (/^utf-?8$/.test(charset)) return true;
  const utf16 = utf16Of(body);
  if (utf16 !== undefined) return charset === 'utf-16' || charset === utf16;
  return ASCII_SUPERSET.test(charset) && isAscii(body);
}
