import { readFileSync } from 'node:fs';
import tls from 'node:tls';
import { processEnvironment, setIfUnset } from '../../platform/config.js';
import { fileFormOf } from '../../platform/secret-files.js';
import { reasonOf } from '../../util/reason-of.js';
import { isOurs } from './names.js';
import { parseEnvFile } from './parse.js';
import type { Assignment, Warn } from './parse.js';

const READ_AT_START = /^(?:NODE_OPTIONS|NODE_USE_\w+|SSL_CERT_(?:FILE|DIR)|OPENSSL_CONF)$/;

/** What a shell, Compose, a template or Windows would replace: `${A}`, `$(a)`, `{{ a }}` and `%ABC%`. */
const PLACEHOLDER = /\$\{.+\}|\$\(.+\)|\{\{.+\}\}|(?<!\w)%[A-Z_]{3}\w*%(?!\w)/;

/** `$NAME`, or `$name` at the start of a word. A password may look the same, so single quotes mark it as meant. */
const BARE_VARIABLE = /\$[A-Z][A-Z\d_]+\b|(?<![\w$])\$[A-Za-z_]/;

/**
 * Sets the variables of a file that are still unset.
 *
 * @param origins the line that has set each variable. This file's lines are added.
 * @returns warnings that name the file and the line, and never a value.
 */
export function loadEnvFile(file: string, origins: Map<string, string>): readonly string[] {
  const found: { line: number; flaw: string }[] = [];
  const warn: Warn = (line, flaw) => void found.push({ line, flaw });
  const placeOf = (line: number): string => `${file}, line ${line}`;
  for (const assignment of parseEnvFile(readFileSync(file), warn).toReversed()) {
    const { name, value, line } = assignment;
    const isNew = setIfUnset(name, value);
    if (isNew) origins.set(name, placeOf(line));
    if (value.trim() === '') continue;
    // Without `--` before the script, some versions of Node have set it from the file, but too late.
    const isInEffect = processEnvironment()[name] === value;
    if (isInEffect && name === 'NODE_EXTRA_CA_CERTS') trustCertificates(value, line);
    if (isNew && READ_AT_START.test(name))
      warn(line, `Node has started without ${name}. Set it in the environment`);
    if (!isOurs(name)) continue;
    if (isInEffect && hasPlaceholder(assignment))
      warn(
        line,
        `${name} seems to refer to a variable. Nothing is expanded, so the literal text is used`,
      );
    if (isBlank(name) && isBlank(fileFormOf(name))) {
      const origin = origins.get(name) ?? 'the environment';
      warn(line, `${name} is ignored, because it is empty in ${origin}. Remove it there`);
    }
  }
  found.sort((a, b) => a.line - b.line);
  return found.map(({ line, flaw }) => `${placeOf(line)}: ${flaw}.`);
}

const hasPlaceholder = ({ value, quote }: Assignment): boolean =>
  PLACEHOLDER.test(value) || (quote !== "'" && BARE_VARIABLE.test(value));

const isBlank = (name: string): boolean => !processEnvironment()[name]?.trim();

/** Node reads NODE_EXTRA_CA_CERTS only when it starts, and Node 20 has no function to add to its certificates later. */
function trustCertificates(path: string, line: number): void {
  let certificates: Buffer;
  try {
    certificates = readFileSync(path);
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
