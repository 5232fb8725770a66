import type { Config } from '../platform/config/config.ts';
import { isLoopback } from '../platform/http/local-host.ts';
import type { StackSettings } from './environment.ts';
import { acceptsConnections } from './ports.ts';

const BUNDLED = ['payment', 'inventory'] as const;

type BundledService = (typeof BUNDLED)[number];

export interface LaunchPlan extends StackSettings {
  /** The bundled services to start. */
  readonly services: readonly BundledService[];
}

/**
 * Leaves out a bundled service if its URL is set and it could not start. The URL alone is no reason, because it may
 * lead to the bundled service through a proxy.
 */
export async function servicesToStart(
  { config, env }: StackSettings,
  say: (line: string) => void,
): Promise<LaunchPlan['services']> {
  const services = new Set(BUNDLED);
  for (const name of BUNDLED) {
    const variable = `${name.toUpperCase()}_URL`;
    const obstacle = env[variable] === undefined ? undefined : await obstacleOf(name, config);
    if (obstacle === undefined) continue;
    services.delete(name);
    say(`The bundled ${name} service is not started: ${variable} is set, and ${obstacle}.`);
  }
  return [...services];
}

async function obstacleOf(name: BundledService, config: Config): Promise<string | undefined> {
  if (name === 'inventory' && config.inventoryToken === undefined && !isLoopback(config.host))
    return 'INVENTORY_TOKEN is not';
  // A shop's own service may read the same variable for its port.
  const port = config[`${name}Port`];
  return (await acceptsConnections(port)) ? `port ${port} is in use` : undefined;
}
