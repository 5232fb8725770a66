// Separate from deployment.ts, so that the commands that only call the API do not load the Temporal SDK.
import { ConfigError } from '../platform/config/config.ts';
import { temporalConfig } from '../platform/temporal/connect.ts';
import { ignoredStackAdvice, isSet } from './deployment.ts';
import type { Deployment } from './deployment.ts';

/**
 * The server variables that a remote deployment's environment leaves unset. Their defaults point to this machine, whose
 * ledgers hold other orders.
 */
export function unnamedServers({ env, stackFolder }: Deployment): readonly string[] {
  if (stackFolder !== undefined) return [];
  // A Temporal profile may also set the address.
  const { address } = temporalConfig(env).connectionOptions;
  const services = ['PAYMENT_URL', 'INVENTORY_URL'].filter((name) => !isSet(env, name));
  return address === undefined ? ['TEMPORAL_ADDRESS', ...services] : services;
}

/** @throws ConfigError that names these variables, if there are any. */
export function requireNamed({ env }: Deployment, unnamed: readonly string[]): void {
  if (unnamed.length === 0) return;
  const advice =
    ignoredStackAdvice(env) ??
    'For a stack on this machine, set only DATA_DIR, or run this in its folder.';
  throw new ConfigError([
    `${unnamed.join(', ')} must be set too, as the worker has them. ${advice}`,
  ]);
}
