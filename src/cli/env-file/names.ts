import { fileFormOf, isSecret } from '../../platform/secret-files.js';
import { SETTINGS } from '../../platform/settings/index.js';

/** Libraries read these. */
const OF_LIBRARIES = /^(?:PG(?:[A-Z]+|(?:CONNECT|CLIENT)_\w+)$|TEMPORAL_|OTEL_|NODE_)/;

const SECRET_OF_LIBRARIES = /(?:PASSWORD|_AUTH|_DATA)$|_GRPC_META_/;

/** The file may be shared, and another program's syntax must not stop this one. */
export const isOurs = (name: string): boolean =>
  OF_LIBRARIES.test(name) ||
  SETTINGS.some(
    (one) => one.name === name || (isSecret(one.name) && fileFormOf(one.name) === name),
  );

export const holdsSecret = (name: string): boolean =>
  isSecret(name) || SECRET_OF_LIBRARIES.test(name);

/** Returns the words before the `=`, or undefined if the text has no `=`, or no word before it. */
export const wordsBeforeEquals = (text: string): readonly string[] | undefined =>
  /^([^=]+)=/.exec(text)?.[1]?.match(/\w+/g) ?? undefined;

/** True for `set PORT=3000`, `PORT: 3000` and `ENV PORT 3000`, but not for a sentence that mentions PORT. */
export function setsOurs(text: string): boolean {
  const beforeEquals = wordsBeforeEquals(text) ?? [];
  const [, first = '', rest = ''] =
    /^\W*(?:(?:export|set|setx|setenv|env)\s+(?:-\w+\s+)*)?(\w+)([^#]*)/i.exec(text) ?? [];
  const isSentence = /^(?:\s+[\p{L}_]+[,.:]?){2,}\s*$/u.test(rest);
  return beforeEquals.some(isOurs) || (isOurs(first) && rest.trim() !== '' && !isSentence);
}
