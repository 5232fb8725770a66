import type { Limits } from '../../saga/model/index.ts';
import { readService } from '../downstream/service.ts';
import type { Service } from '../downstream/service.ts';
import { oversizedLibraryFiles } from './library-files.ts';
import { followInheritedFiles, followUrlFile } from '../postgres/url-files.ts';
import { readConfig } from './read-config.ts';
import { fileFormOf, readSecretFile } from './secret-files.ts';
import { SETTINGS, usedByProcess } from '../settings/index.ts';
import { ConfigError, readVariables } from './variables.ts';
import type { Credential, Environment, Names } from './variables.ts';

export { ConfigError };
export type { Credential, Environment, Names, Service };

/** Everything the environment can set. The table in `settings/` describes each field. */
export type Config = Readonly<ReturnType<typeof readConfig>>;

/** @param used the variables to check. Default: all. @throws ConfigError that names every invalid variable and the values that it accepts. */
export function parseConfig(env: Environment, used?: Names): Config {
  return readVariables(env, readConfig, used);
}

/** Parses `process.env`. If a variable that the process uses is invalid, prints the problems to standard error and exits with 1. */
export function configOfProcess(processName: string): Config {
  const problems = loadSecretFiles();
  try {
    if (problems.length > 0) throw new ConfigError(problems);
    return parseConfig(process.env, usedByProcess(processName));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`${error.message}\n`);
    process.exit(1);
  }
}

const secretsFromFiles = new Set<string | undefined>();

/** Whether `loadSecretFiles` has read this value, which must then stay out of the output. */
export const isFromFile = (value: string | undefined): boolean => secretsFromFiles.has(value);

/**
 * Replaces each `_FILE` variable of this process by its secret, for the libraries and child processes that read the
 * environment. One that fails stays, and `parseConfig` reports it if the secret is used.
 *
 * @returns problems if a secret file or a certificate is past the size limit. The process must then stop, because a
 * second read of a pipe would take its remainder for the secret.
 */
export function loadSecretFiles(): readonly string[] {
  followInheritedFiles(process.env);
  for (const { name } of SETTINGS) {
    const found = readSecretFile(process.env, name);
    if (found === undefined) continue;
    if ('problem' in found) {
      if (found.isTooLarge) return [found.problem];
      continue;
    }
    process.env[name] = found.value;
    secretsFromFiles.add(found.value);
    const path = process.env[fileFormOf(name)] ?? '';
    if (name.endsWith('DATABASE_URL')) followUrlFile(name, path.trim(), found.value);
    Reflect.deleteProperty(process.env, fileFormOf(name));
  }
  return oversizedLibraryFiles(process.env);
}

/** The limits that each order's workflow gets in its input. */
export function limitsOf(config: Config): Limits {
  return {
    stepTimeoutMs: config.stepTimeoutMs,
    stepDeadlineMs: config.stepDeadlineMs,
    attentionAfterSeconds: config.attentionAfterSeconds,
    waitDeadlineSeconds: config.payments.actionTimeoutSeconds,
    recordTtlSeconds: config.idempotencyTtlSeconds,
  };
}

/** Reads `<name>_URL` and `<name>_TOKEN`. @throws ConfigError if the URL is missing or invalid. */
export function serviceOf(config: Config, name: string, env: Environment = process.env): Service {
  if (name === 'PAYMENT') return config.payment;
  if (name === 'INVENTORY') return config.inventory;
  const names = { url: `${name}_URL`, token: `${name}_TOKEN` };
  const service = readVariables(env, (variables) => readService(variables, names));
  return { ...service, proxy: config.outboundProxy };
}

/** The raw environment, for the command line and for libraries that read their own variables. */
export const processEnvironment = (): Environment => process.env;

/** Adds a variable to this process's environment. @returns false if it has one of that name already. */
export function setIfUnset(name: string, value: string): boolean {
  if (process.env[name] !== undefined) return false;
  process.env[name] = value;
  return true;
}

/** Returns the value of a mandatory variable. @throws ConfigError if it is unset. */
export function required(name: string, value: string | undefined, by = 'this process'): string {
  if (value === undefined) throw new ConfigError([`${name} must be set for ${by}.`]);
  return value;
}
