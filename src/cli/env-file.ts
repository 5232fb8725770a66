/** `--env-file`. Node's own parser drops or cuts what it does not understand, and differs between versions. */
import { readFileSync } from 'node:fs';
import tls from 'node:tls';
import type { Command } from 'commander';
import {
  ConfigError,
  loadSecretFiles,
  parseConfig,
  processEnvironment,
  setIfUnset,
} from '../platform/config.js';
import { decodeText } from '../platform/http/text.js';
import { fileFormOf, isSecret } from '../platform/secret-files.js';
import { SETTINGS } from '../platform/settings/index.js';
import { reasonOf } from '../util/reason-of.js';

interface Assignment {
  readonly name: string;
  readonly value: string;
  readonly line: number;
}

/** A blank line, a comment, an assignment with a quoted value that may span lines, or any other line. */
const STATEMENT =
  /[^\S\n]*(?:(?:#|;|\/\/)[^\n]*|(?:export[ \t]+)?([\w.-]+)[^\S\n]*=(?:[^\S\n]*("[^"]*"|'[^']*'|`[^`]*`)[^\S\n]*(?:(?:#|;|\/\/)[^\n]*)?|([^\n]*))|([^\n]*))(?:\n|$)/g;

/** Libraries read these. */
const OF_LIBRARIES = /^(?:PG(?:[A-Z]+|(?:CONNECT|CLIENT)_\w+)$|TEMPORAL_|OTEL_|NODE_)/;

/** Lines for a shell that reads the same file. They have no value. */
const OF_SHELLS = /^(?:export(?:\s+[A-Z][A-Z\d_]*)+|set\s+[+-][\w ]+)\s*(?:#.*)?$/;

/** Assignments in which the first # can only begin a comment. In a URL, one before an @ may be in the password. */
const COMMENTED =
  /^(?:(?:HOST|TEMPORAL_ADDRESS|NODE_ENV)=|\w+_URL=\w+:\/\/[^#?]+#[^@]*$|\w+_(?:TOKEN|KEYS?)=[^#]+#\s)/;

const READ_AT_START = /^(?:NODE_OPTIONS|NODE_USE_\w+|SSL_CERT_(?:FILE|DIR)|OPENSSL_CONF)$/;

/** The environment wins over every file, a later file over an earlier one, and a later line over an earlier one. */
export function addEnvFileOption(program: Command): void {
  program
    .option(
      '--env-file <file>',
      'read variables from a file; may be repeated',
      (file: string, earlier?: readonly string[]) => [file, ...(earlier ?? [])],
    )
    .hook('preAction', () => {
      for (const file of program.opts<{ envFile?: readonly string[] }>().envFile ?? []) {
        try {
          load(file, (text) => program.configureOutput().writeErr?.(text));
        } catch (error) {
          program.error(`error: --env-file ${file} cannot be read: ${reasonOf(error)}`);
        }
      }
      loadSecretFiles();
    });
}

function load(file: string, warn: (text: string) => void): void {
  for (const { name, value, line } of parseEnvFile(readFileSync(file)).toReversed()) {
    const isNew = setIfUnset(name, value);
    // Without `--` before the script, some versions of Node have set it from the file, but too late.
    if (name === 'NODE_EXTRA_CA_CERTS' && value && processEnvironment()[name] === value)
      trustCertificates(value, line);
    if (isNew && value && READ_AT_START.test(name))
      warn(`${file}, line ${line}: Node has started without ${name}. Set it in the environment.\n`);
  }
}

/** @throws Error that names the line. It never repeats a value, which may be a secret. */
export function parseEnvFile(bytes: Uint8Array): readonly Assignment[] {
  const text = decodeText(bytes, { fatal: false }).replaceAll(/\r\n?/g, '\n');
  const assignments: Assignment[] = [];
  let line = 1;
  for (const [statement, name, quoted, bare = '', other] of text.matchAll(STATEMENT)) {
    const fail = (flaw: string): never => {
      throw new Error(`line ${line}: ${flaw}.`);
    };
    if (statement.includes('\0')) fail('save the file as UTF-8');
    if (other && !isForAnotherProgram(other))
      fail('it must be NAME=value, or a comment that begins with #');
    if (name !== undefined) {
      const value = quoted === undefined ? bareValue(name, bare, fail) : unquote(quoted);
      if (value.includes('\ufffd') && isOurs(name)) fail(`${name} is not UTF-8`);
      assignments.push({ name, value, line });
    }
    line += statement.split('\n').length - 1;
  }
  return assignments;
}

const unquote = (quoted: string): string =>
  (quoted.startsWith('"') ? quoted.replaceAll('\\n', '\n') : quoted).slice(1, -1);

/** The file may be shared, and another program's syntax must not stop this one. */
const isOurs = (name: string): boolean =>
  OF_LIBRARIES.test(name) ||
  SETTINGS.some(
    (one) => one.name === name || (isSecret(one.name) && fileFormOf(one.name) === name),
  );

/** Such as `export PORT` or `Logging:Level=debug`, but not `set PORT=3000`, whose value would be lost. */
function isForAnotherProgram(line: string): boolean {
  const names = /^([^=]+)=/.exec(line)?.[1]?.match(/\w+/g);
  return OF_SHELLS.test(line) || names?.some(isOurs) === false;
}

function bareValue(name: string, written: string, fail: (flaw: string) => never): string {
  const value = written.replace(/\s#.*/s, '').trim();
  if (!isOurs(name)) return value;
  if (/^["'`]/.test(value))
    fail(
      `the value of ${name} must end with its quote. Enclose it in a kind of quote that it lacks`,
    );
  if (!value.includes('#')) return value;
  if (COMMENTED.test(`${name}=${value}`) || cannotHaveHash(name, value))
    return value.replace(/\s*#.*/s, '');
  return fail(`the # in ${name} is ambiguous. Quote the value, or put a space before a comment`);
}

/** True for a number, a switch or a choice, as in `PORT=3000#api`. */
function cannotHaveHash(name: string, value: string): boolean {
  try {
    parseConfig({ [name]: value });
    return false;
  } catch (error) {
    return error instanceof ConfigError && /, not "[^"]*#/.test(error.message);
  }
}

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
