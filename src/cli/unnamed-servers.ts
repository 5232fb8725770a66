// Separate from deployment.ts, so that the commands that only call the API do not load the Temporal SDK.
import { temporalConfig } from '../platform/temporal/connect.js';
import { isSet } from './deployment.js';
import type { Surroundings } from './deployment.js';

/**
 * The servers behind the API that an environment leaves out though it says where others are. They would be looked for
 * on this machine, whose books are those of other orders.
 */
export function unnamedServers({ env, stackFolder }: Surroundings): readonly string[] {
  if (stackFolder !== undefined) return [];
  // A profile may name it, too.
  const { address } = temporalConfig(env).connectionOptions;
  const services = ['PAYMENT_URL', 'INVENTORY_URL'].filter((name) => !isSet(env, name));
  return address === undefined ? ['TEMPORAL_ADDRESS', ...services] : services;
}
