import { runStep } from '../e2e/cluster/deploy-step.js';
import { goProgram } from '../e2e/cluster/go-program.js';

export type Variables = Readonly<Record<string, string>>;

export interface Service {
  readonly image: string;
  readonly command?: readonly string[] | null;
  readonly environment?: Variables;
  readonly healthcheck?: { readonly test: readonly string[] };
  readonly ports?: readonly { readonly host_ip?: string }[];
  readonly read_only?: boolean;
  readonly tmpfs?: readonly string[];
}

export type Services = Readonly<Record<string, Service>>;

/** The loader that `docker compose config` uses. */
const LOADER = { package: 'github.com/compose-spec/compose-go/v2/cmd', version: 'v2.16.2' };

/** Loads docker-compose.yml as Compose does. This loader ignores the environment, so every default applies. */
export async function loadCompose(): Promise<Services> {
  const loader = await goProgram(LOADER, (line) => process.stderr.write(`${line}\n`));
  const text = await runStep(loader, {
    args: ['-format', 'json', 'docker-compose.yml'],
    env: { PATH: process.env['PATH'] },
  });
  return (JSON.parse(text) as { services: Services }).services;
}
