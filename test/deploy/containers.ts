/**
 * Runs Compose's services from a replayed image, without a Docker engine. They share one network namespace with
 * Postgres and Temporal, so their host names and ports stay as Compose sets them. It needs Linux and root.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ROOT } from '../support/build.js';
import { execute, runProcess, startProcess } from '../support/process.js';
import type { Finished, TestProcess } from '../support/process.js';
import { temporalCli } from '../support/temporal-cli.js';
import type { Service, Services } from './compose.js';
import type { Image } from './dockerfile.js';

export interface Container extends TestProcess {
  /** Runs the service's health check once. */
  readonly check: () => Promise<Finished>;
}

export interface Network {
  /** Like `docker compose up --no-deps`. */
  readonly start: (service: Service) => Container;
  /** Like `docker compose run --no-deps`. The command defaults to the service's. */
  readonly run: (service: Service, command?: readonly string[]) => Promise<Finished>;
  /** Runs curl beside the containers. @returns its output. */
  readonly curl: (...args: string[]) => Promise<string>;
  readonly stop: () => Promise<void>;
}

const NODE_PREFIX = '/opt/node';

/** `sh -c ENTER sh ROOT NODE_PREFIX HOSTNAME MODE TMPFS COMMAND…`. The mounts end with the process. */
const ENTER = `
  set -eu
  root=$1 prefix=$2 name=$3 mode=$4 tmpfs=$5
  shift 5
  bind() { mkdir -p "$root$2" && mount --bind -o ro "$1" "$root$2"; }
  hostname "$name"
  mount --bind "$root" "$root"
  for folder in /usr /bin /sbin /lib /lib64 /etc/ssl; do
    if [ -e "$folder" ]; then bind "$folder" "$folder"; fi
  done
  bind "$prefix" ${NODE_PREFIX}
  mkdir -p "$root/dev" "$root/proc" "$root/tmp"
  mount --rbind /dev "$root/dev"
  mount --rbind /proc "$root/proc"
  for folder in $tmpfs; do mount -t tmpfs tmpfs "$root$folder"; done
  mount -o "remount,bind,$mode" "$root"
  exec chroot "$root" "$@"
`;

/** Starts Postgres and Temporal. @throws Error if a program is missing or the user is not root. */
export async function startNetwork(image: Image, services: Services): Promise<Network> {
  await writeSystemFiles(image, services);
  const script = join(import.meta.dirname, 'network-servers.ts');
  const servers = startProcess(
    'unshare',
    ['--net', process.execPath, '--import=tsx', script, (await temporalCli()).path],
    { cwd: ROOT, env: { ...process.env, ...services['databases']?.environment } },
  );
  const containers: TestProcess[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(containers.map((container) => container.stop('SIGKILL')));
    servers.child.stdin.destroy();
    await servers.exitCode;
  };
  await servers.prints('The servers are ready.').catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  const namespace = `--net=/proc/${servers.pid}/ns/net`;
  const enter = (service: Service, hostname: string): string[] => [
    namespace,
    ...containerCommand(image, service, hostname),
  ];
  return {
    start: (service) => {
      const hostname = `container-${containers.length}`;
      const started = startProcess('nsenter', enter(service, hostname));
      containers.push(started);
      const check = (): Promise<Finished> =>
        runProcess('nsenter', enter({ ...service, command: healthCheckOf(service) }, hostname));
      return { ...started, check };
    },
    run: (service, command = service.command ?? image.command) =>
      runProcess('nsenter', enter({ ...service, command }, 'one-off')),
    curl: async (...args) =>
      (await execute('nsenter', [namespace, 'curl', '--noproxy', '*', '-sS', ...args])).stdout,
    stop,
  };
}

/** Each program replaces the one before, so a signal reaches the service's own process. */
function containerCommand(image: Image, service: Service, hostname: string): string[] {
  const [user = '', group = ''] = image.user.split(':');
  const env = {
    PATH: `${NODE_PREFIX}/bin:/usr/bin:/bin`,
    HOME: '/home/node',
    ...image.env,
    ...service.environment,
  };
  return [
    ...['unshare', '--mount', '--uts', 'sh', '-c', ENTER, 'sh'],
    ...[image.root, dirname(dirname(image.node)), hostname],
    ...[service.read_only === true ? 'ro' : 'rw', (service.tmpfs ?? []).join(' ')],
    ...['setpriv', `--reuid=${user}`, `--regid=${group}`, '--clear-groups'],
    ...['--bounding-set=-all', '--no-new-privs'],
    ...['env', '-i', '-C', image.workdir],
    ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
    ...(service.command ?? image.command),
  ];
}

function healthCheckOf({ healthcheck }: Service): string[] {
  const [form, ...words] = healthcheck?.test ?? [];
  if (form === 'CMD') return words;
  if (form === 'CMD-SHELL') return ['sh', '-c', ...words];
  throw new Error('The service has no health check.');
}

/** What the base image and Docker put into /etc. The app's names avoid 127.0.0.1, so they work only if HOST is set. */
async function writeSystemFiles({ root }: Image, services: Services): Promise<void> {
  const names = Object.keys(services).filter((name) => name !== 'postgres' && name !== 'temporal');
  const files = {
    hosts: `127.0.0.1 localhost postgres temporal\n127.0.0.2 ${names.join(' ')}\n`,
    passwd: 'node:x:1000:1000::/home/node:/bin/sh\n',
    'nsswitch.conf': 'hosts: files\n',
  };
  await mkdir(join(root, 'etc'), { recursive: true });
  for (const [name, text] of Object.entries(files)) await writeFile(join(root, 'etc', name), text);
}
