/** A copy of the checkout as a Compose project. It shares no name, port, network or setting with any other. */
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import { atExit, temporaryFolder } from '../support/cleanup.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { COMPOSE_INVENTORY_TOKEN } from '../../src/platform/tokens/tokens.ts';
import { copyCheckout } from '../support/packages.ts';
import { execute, runProcess } from '../support/process.ts';
import type { Finished } from '../support/process.ts';
import { apiClient, probe } from '../support/wire.ts';

export type Project = Awaited<ReturnType<typeof createProject>>;

/** The part of `docker inspect` that the tests read. */
export interface Container {
  readonly Id: string;
  readonly RestartCount: number;
  readonly State: {
    readonly StartedAt: string;
    readonly ExitCode: number;
    readonly Health?: {
      readonly Status: string;
      readonly Log: readonly { readonly ExitCode: number; readonly Output: string }[];
    };
  };
}

/** Only what finds the engine. Compose would take any other variable for a setting, even a live Stripe key. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) =>
    /^(PATH|HOME|(DOCKER|BUILDX|XDG)_\w+)$/.test(name),
  ),
);

const docker = async (...args: string[]): Promise<string> =>
  (await execute('docker', args, { env })).stdout.trim();

export async function createProject() {
  await docker('version').catch((cause: unknown) => {
    throw new Error('`docker` must reach an engine on this machine.', { cause });
  });
  const name = `order-saga-test-${randomBytes(4).toString('hex')}`;
  const image = `${name}:${packageJson.version}`;
  const folder = await strictClone(image);
  const settings = {
    COMPOSE_PROJECT_NAME: name,
    NETWORK_PREFIX: await freeNetworkPrefix(),
    PORT: await freePort(),
    PAYMENT_PORT: await freePort(),
    INVENTORY_PORT: await freePort(),
    TEMPORAL_PORT: await freePort(),
    TEMPORAL_UI_PORT: await freePort(),
  };
  const options = { cwd: folder, env };
  const urlOf = (port: number): string => `http://127.0.0.1:${port}`;
  const compose = async (...args: string[]): Promise<string> =>
    (await execute('docker', ['compose', ...args], options)).stdout.trim();
  const inspect = async (id: string): Promise<Container> =>
    (JSON.parse(await docker('inspect', id)) as [Container])[0];

  /** Adds lines to `.env`. A later line wins. */
  const set = (variables: Readonly<Record<string, string | number>>): Promise<void> =>
    appendFile(
      join(folder, '.env'),
      Object.entries(variables)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    );
  await set(settings);
  const remove = atExit(() => {
    spawnSync(
      'docker',
      ['compose', 'down', '--volumes', '--remove-orphans', '--timeout', '0'],
      options,
    );
    spawnSync('docker', ['image', 'rm', image], options);
  });

  return {
    folder,
    settings,
    set,
    compose,
    inspect,
    docker,
    ...apiClient(urlOf(settings.PORT)),
    apiUrl: urlOf(settings.PORT),
    payment: probe(urlOf(settings.PAYMENT_PORT)),
    inventory: probe(urlOf(settings.INVENTORY_PORT), COMPOSE_INVENTORY_TOKEN),
    /** Runs a script in the project's folder, until a command fails. */
    shell: (script: string): Promise<Finished> => runProcess('sh', ['-e', '-c', script], options),
    containerOf: async (service: string): Promise<Container> =>
      inspect(await compose('ps', '--all', '--quiet', service)),
    remove,
  };
}

/** The working tree as a clone under `umask 077` would have it, with another name for the app's image. */
async function strictClone(image: string): Promise<string> {
  const folder = temporaryFolder('compose');
  await copyCheckout(folder, ':!test');
  const path = join(folder, 'docker-compose.yml');
  const text = await readFile(path, 'utf8');
  await writeFile(
    path,
    text.replace(`image: order-saga:${packageJson.version}`, `image: ${image}`),
  );
  await execute('chmod', ['-R', 'go=', folder]);
  return folder;
}

async function freeNetworkPrefix(): Promise<string> {
  const networks = (await docker('network', 'ls', '--quiet')).split('\n');
  const used = await docker('network', 'inspect', '--format', '{{json .IPAM.Config}}', ...networks);
  const prefixes = Array.from({ length: 100 }, (_, index) => `172.16.${100 + index}`);
  const free = prefixes.find((prefix) => !used.includes(`"${prefix}.`));
  if (free === undefined) throw new Error('Every network from 172.16.100.0 on is in use.');
  return free;
}
