import { isFromFile, parseConfig } from '../platform/config/config.ts';
import type { Config, Credential, Environment, Names } from '../platform/config/config.ts';
import { fileFormOf, isSecret } from '../platform/config/secret-files.ts';
import { childEnvironment } from '../launcher/environment.ts';
import { readVariables } from '../platform/config/variables.ts';
import { findStack } from '../launcher/stack-file.ts';
import { usageError } from './exit-codes.ts';
import { USES } from './used-settings.ts';

/** The servers that a command works on. */
export interface Deployment {
  readonly config: Config;
  /** The environment of the deployment's processes, for libraries that read it themselves. */
  readonly env: Environment;
  /** Base address of the API. */
  readonly api: string;
  /** The data folder of the local stack. Undefined if the environment names the servers. */
  readonly stackFolder: string | undefined;
}

/** If one of these is set, commands ignore the stack on DATA_DIR. */
const SERVERS = ['DATABASE_URL', 'TEMPORAL_ADDRESS'];

/** A secret file that cannot be read counts as set, so that the command fails instead of using other servers. */
export const isSet = (env: Environment, name: string): boolean =>
  [name, ...(isSecret(name) ? [fileFormOf(name)] : [])].some(
    (one) => (env[one] ?? '').trim() !== '',
  );

/** Names the variables that make commands ignore the local stack. Undefined if none is set. */
export function ignoredStackAdvice(env: Environment): string | undefined {
  const names = SERVERS.filter((name) => isSet(env, name)).map((name) =>
    env[name]?.trim() && !isFromFile(env[name]) ? name : fileFormOf(name),
  );
  if (names.length === 0) return undefined;
  const [verb, pronoun] = names.length === 1 ? ['is', 'it'] : ['are', 'both'];
  return `${names.join(' and ')} ${verb} set, so a stack on this machine is ignored. To use that stack, unset ${pronoun}.`;
}

/**
 * The local stack, or else the servers that the environment names.
 *
 * @param used the variables that the command needs. Default: those that name the API.
 * @throws ConfigError, CommandFailure if neither knows an API.
 */
export async function findDeployment(env: Environment, used?: Names): Promise<Deployment> {
  const local = await findLocalStack(env, used ?? USES.address);
  if (local !== undefined) return local;
  const config = parseConfig(
    env,
    used ?? (isSet(env, 'ORDER_SAGA_URL') ? USES.address : USES.localApi),
  );
  if (!['ORDER_SAGA_URL', ...SERVERS].some((name) => isSet(env, name))) {
    throw usageError(
      `No stack runs on ${config.dataDir}.`,
      'Start one here with "npx order-saga start", or set ORDER_SAGA_URL and ORDER_SAGA_TOKEN.',
    );
  }
  const api = config.orderSagaUrl ?? `http://127.0.0.1:${config.port}`;
  return { config, env, api, stackFolder: undefined };
}

/** The stack on DATA_DIR, unless the environment names other servers or another API. @throws ConfigError */
export async function findLocalStack(
  env: Environment,
  used: Names,
): Promise<Deployment | undefined> {
  if (SERVERS.some((name) => isSet(env, name))) return undefined;
  const { dataDir, orderSagaUrl } = parseConfig(env, USES.address);
  const stack = await findStack(dataDir);
  const api = stack?.roles.api?.url;
  if (stack === undefined || api === undefined) return undefined;
  if (orderSagaUrl !== undefined && canonical(orderSagaUrl) !== canonical(api)) return undefined;
  const joined = childEnvironment(env, stack.env);
  // Its own address, not ORDER_SAGA_URL: "localhost" may resolve to another server, which must not get its tokens.
  return { config: parseConfig(joined, used), env: joined, api, stackFolder: stack.dataDir };
}

function canonical(address: string): string {
  const url = new URL(address);
  if (['localhost', '0.0.0.0'].includes(url.hostname)) url.hostname = '127.0.0.1';
  return url.href;
}

/** Whose token a call sends. */
export type Caller = 'tenant' | 'operator';

/**
 * The configured token, or else the local stack's first one.
 *
 * @throws CommandFailure if there is none, ConfigError if its file cannot be read.
 */
export function credentialOf({ config, env, stackFolder }: Deployment, caller: Caller): Credential {
  const isTenant = caller === 'tenant';
  const variable = isTenant ? 'ORDER_SAGA_TOKEN' : 'ORDER_SAGA_OPERATOR_TOKEN';
  const token = isTenant ? config.orderSagaToken : config.orderSagaOperatorToken;
  const keys = isTenant ? config.apiKeys : config.operatorKeys;
  if (token !== undefined) {
    return { token, name: keys.find((key) => key.token === token)?.name ?? '' };
  }
  // Reports a token file that cannot be read, so that no other token is sent in its place.
  readVariables(env, ({ text }) => text(variable));
  const [first] = stackFolder === undefined ? [] : keys;
  if (first !== undefined) return first;
  const todo = `Set ${variable}. An operator of the API makes one with "npx order-saga clients add NAME${isTenant ? '' : ' --operator'}".`;
  const advice = stackFolder === undefined ? ignoredStackAdvice(env) : undefined;
  throw usageError(
    `No token of ${isTenant ? 'a tenant' : 'an operator'} is known.`,
    advice === undefined ? todo : `${todo}\n${advice}`,
  );
}
