import tls from 'node:tls';
import { processEnvironment, setIfUnset } from '../../platform/config/config.ts';
import { fileFormOf } from '../../platform/config/secret-files.ts';
import { readSmallFile, TOO_LARGE } from '../../platform/config/small-files.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { holdsSecret, isOurs } from './names.ts';
import { parseEnvFile } from './parse.ts';
import type { Assignment } from './parse.ts';

const READ_AT_START = /^(?:NODE_OPTIONS|NODE_USE_\w+|SSL_CERT_(?:FILE|DIR)|OPENSSL_CONF)$/;

/** What a shell, Compose, a template or Windows would replace: `${A}`, `$(a)`, `{{ a }}` and `%ABC%`. */
const PLACEHOLDER = /\$\{[^{}]+\}|\$\([^()]+\)|\{\{[^{}]+\}\}|(?<!\w)%[A-Z_]{3}\w*%(?!\w)/;

/** `$NAME`, or `$name` at the start of a word. */
const BARE_VARIABLE = /\$[A-Z][A-Z\d_]+\b|(?<![\w$])\$[A-Za-z_]/;

/**
 * Sets the variables of a file that are still unset.
 *
 * @param origins the line that has set each variable. This file's lines are added.
 * @returns warnings that name the file and the line, and never a value.
 * @throws Error if the file is ambiguous, or one of our secrets has a placeholder.
 */
export function loadEnvFile(file: string, origins: Map<string, string>): readonly string[] {
  const warnings: string[] = [];
  for (const assignment of parseEnvFile(read(file)).toReversed()) {
    const { name, value, line } = assignment;
    const place = `${file}, line ${line}`;
    const warn = (flaw: string): void => void warnings.push(`${place}: ${flaw}.`);
    const isNew = setIfUnset(name, value);
    if (isNew) origins.set(name, place);
    if (value.trim() === '') continue;
    if (isNew && READ_AT_START.test(name))
      warn(`Node has started without ${name}. Set it in the environment`);
    if (!isOurs(name)) continue;
    if (isBlank(name) && isBlank(fileFormOf(name))) {
      const origin = origins.get(name) ?? 'the environment';
      warn(`${name} is ignored, because it is empty in ${origin}. Remove it there`);
    }
    // Not `isNew`: without `--` before the script, some versions of Node have set it from the file already.
    if (processEnvironment()[name] !== value) continue;
    if (name === 'NODE_EXTRA_CA_CERTS') trustCertificates(value, line);
    if (hasPlaceholder(assignment)) {
      const flaw = `${name} has a placeholder, but nothing is expanded. Write the value itself, in single quotes`;
      if (holdsSecret(name)) throw new Error(`line ${line}: ${flaw}.`);
      warn(flaw);
    }
  }
  return warnings.reverse();
}

function read(path: string): Buffer {
  const bytes = readSmallFile(path);
  if (bytes === undefined) throw new Error(`it ${TOO_LARGE}.`);
  return bytes;
}

const hasPlaceholder = ({ value, quote }: Assignment): boolean =>
  quote !== "'" && (PLACEHOLDER.test(value) || BARE_VARIABLE.test(value));

const isBlank = (name: string): boolean => !processEnvironment()[name]?.trim();

/**
 * Node reads NODE_EXTRA_CA_CERTS only when it starts. `tls.setDefaultCACertificates` would drop the roots of
 * `--use-openssl-ca`, because `tls.getCACertificates` does not list them.
 */
function trustCertificates(path: string, line: number): void {
  let certificates: Buffer;
  try {
    certificates = read(path);
  } catch (cause) {
    throw new Error(`line ${line}: NODE_EXTRA_CA_CERTS: ${reasonOf(cause)}`, { cause });
  }
  const create = tls.createSecureContext;
  tls.createSecureContext = (options): tls.SecureContext => {
    const secure = create(options);
    // As in Node, a connection with its own `ca` trusts only that.
    if (!options?.ca) (secure.context as { addCACert(pem: Buffer): void }).addCACert(certificates);
    return secure;
  };
}
