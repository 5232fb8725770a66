/** Reads environment variables by type, and collects what is wrong with them. */
import { isIP } from 'node:net';
import { readSecretFile } from './secret-files.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A bearer token and its owner. */
export interface Credential {
  /** 1–64 of `[A-Za-z0-9._-]`: a tenant, or an operator's name. */
  readonly name: string;
  readonly token: string;
}

/** Thrown with one line for each variable that is wrong. */
export class ConfigError extends Error {
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(`The environment is not usable:\n${problems.map((line) => `  ${line}`).join('\n')}`);
    this.name = 'ConfigError';
    this.problems = problems;
  }
}

export const HTTP: readonly string[] = ['http:', 'https:'];
export const POSTGRES: readonly string[] = ['postgres:', 'postgresql:'];

const ON = /^(?:on|true|t|yes|y|1|enabled?)$/i;
const OFF = /^(?:off|false|f|no|n|0|disabled?)$/i;

/** @returns undefined for a value that means neither on nor off. */
export function switchOf(value = ''): boolean | undefined {
  if (ON.test(value.trim())) return true;
  return OFF.test(value.trim()) ? false : undefined;
}

/** Each reader returns a fallback for a wrong value, so that one run reports all of them. */
export interface Variables {
  /**
   * Returns a variable's trimmed value. Here and in all other readers, an empty variable counts as unset, and a secret
   * has a `_FILE` form.
   */
  readonly text: (name: string) => string | undefined;
  readonly integer: <F>(name: string, fallback: F, min: number, max: number) => number | F;
  /** An on/off switch, in any usual spelling. */
  readonly flag: (name: string) => boolean | undefined;
  /** Ignores case. @param allowed the values, in lower case. */
  readonly oneOf: <T extends string>(name: string, fallback: T, allowed: readonly T[]) => T;
  readonly url: (name: string, protocols: readonly string[]) => string | undefined;
  readonly credentials: (name: string) => readonly Credential[];
  /** IP addresses and subnets. */
  readonly addresses: (name: string) => readonly string[];
  /** Reports an invalid value. @param problem must begin with the variable's name, and must not repeat a secret. */
  readonly reject: (problem: string) => void;
}

/** Selects variables by name. A RegExp fits. */
export interface Names {
  readonly test: (name: string) => boolean;
}

/**
 * @param used the variables to check. Default: all. A wrong value of any other reads as its fallback.
 * @throws ConfigError that names every wrong variable that `read` has asked for.
 */
export function readVariables<T>(
  env: Environment,
  read: (variables: Variables) => T,
  used?: Names,
): T {
  const problems = new Set<string>();
  const reject = (problem: string): void => {
    if (used?.test(problem.replace(/\W.*/s, '')) !== false) problems.add(problem);
  };
  const text: Variables['text'] = (name) => {
    const found = readSecretFile(env, name);
    if (found === undefined) return env[name]?.trim() || undefined;
    if ('value' in found) return found.value;
    reject(found.problem);
    return undefined;
  };
  const list = (name: string): string[] =>
    (text(name) ?? '').split(',').flatMap((value) => value.trim() || []);
  const rejectValue = (name: string, expected: string, value: string): void =>
    reject(`${name} must be ${expected}, not "${value}".${hintFor(value)}`);

  const result = read({
    text,
    reject,
    integer(name, fallback, min, max) {
      const value = text(name);
      // A service link: Kubernetes sets PAYMENT_PORT=tcp://10.96.0.7:3001 in each pod where a Service is named payment.
      const isServiceLink = name.endsWith('_PORT') && value?.startsWith('tcp://');
      if (value === undefined || isServiceLink) return fallback;
      const number = Number(value);
      if (/^[0-9]+$/.test(value) && number >= min && number <= max) return number;
      rejectValue(name, `an integer from ${min} to ${max}`, value);
      return fallback;
    },
    flag(name) {
      const value = text(name);
      const isOn = switchOf(value);
      if (value !== undefined && isOn === undefined) {
        rejectValue(name, 'on or off (also true or false, yes or no, 1 or 0)', value);
      }
      return isOn;
    },
    oneOf(name, fallback, allowed) {
      const value = text(name) ?? fallback;
      const known = allowed.find((one) => one === value.toLowerCase());
      if (known === undefined) rejectValue(name, `one of ${allowed.join(', ')}`, value);
      return known ?? fallback;
    },
    url(name, protocols) {
      const value = text(name);
      if (value === undefined) return undefined;
      if (URL.canParse(value) && protocols.includes(new URL(value).protocol)) return value;
      const host = protocols === POSTGRES ? 'a host, localhost for a socket' : 'a host';
      const hint = hintFor(value) || (value.includes('@') ? ENCODE_PASSWORD : '');
      // The value may hold a password, so it is not repeated.
      reject(
        `${name} must be a URL with ${host}, that begins with ${protocols.join('// or ')}//.${hint}`,
      );
      return undefined;
    },
    credentials: (name) =>
      list(name).flatMap((pair, index) => {
        const [, owner, token] = /^([A-Za-z0-9._-]{1,64}):([\x21-\x7e]+)$/.exec(pair) ?? [];
        if (owner !== undefined && token !== undefined) return [{ name: owner, token }];
        // The pair may hold a token, so it is not repeated.
        reject(
          `${name}: pair ${index + 1} must be name:token, the name 1–64 of A–Z a–z 0–9 . _ -${hintFor(pair)}`,
        );
        return [];
      }),
    addresses(name) {
      const values = list(name);
      const wrong = values.find((value) => !isAddressOrSubnet(value));
      if (wrong !== undefined) rejectValue(name, 'addresses or subnets such as 10.0.0.0/8', wrong);
      return values;
    },
  });
  if (problems.size > 0) throw new ConfigError([...problems]);
  return result;
}

export const ENCODE_PASSWORD = ' In a password, write / as %2F, ? as %3F and # as %23.';

export const hintFor = (value: string): string =>
  /^["']|\s#/.test(value)
    ? ' Remove quotes and comments: the env files of Docker and Kubernetes keep them in the value.'
    : '';

function isAddressOrSubnet(value: string): boolean {
  const [address = '', prefix, ...rest] = value.split('/');
  const bits = { 0: -1, 4: 32, 6: 128 }[isIP(address)] ?? -1;
  if (prefix === undefined) return bits > 0;
  return rest.length === 0 && /^[1-9][0-9]{0,2}$/.test(prefix) && Number(prefix) <= bits;
}
