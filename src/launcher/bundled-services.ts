import type { StackSettings } from './environment.js';
import { acceptsConnections } from './ports.js';

const BUNDLED = ['payment', 'inventory'] as const;

export interface LaunchPlan extends StackSettings {
  /** The bundled services to start. */
  readonly services: readonly (typeof BUNDLED)[number][];
}

/**
 * Leaves out a bundled service if its URL is set and its port is taken, as by a shop's own service that reads the same
 * variable. The URL alone is no reason, because it may lead to the bundled service through a proxy.
 */
export async function servicesToStart(
  { config, env }: StackSettings,
  say: (line: string) => void,
): Promise<LaunchPlan['services']> {
  const services = new Set(BUNDLED);
  for (const name of BUNDLED) {
    const variable = `${name.toUpperCase()}_URL`;
    const port = config[`${name}Port`];
    if (env[variable] === undefined || !(await acceptsConnections(port))) continue;
    services.delete(name);
    say(
      `The bundled ${name} service is not started: ${variable} is set, and port ${port} is in use.`,
    );
  }
  return [...services];
}
