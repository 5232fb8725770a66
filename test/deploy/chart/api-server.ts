import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Agent, request } from 'undici';
import { temporaryFolder } from '../../support/cleanup.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { startProcess } from '../../support/process.ts';
import type { TestProcess } from '../../support/process.ts';
import type { KubeObject } from './objects.ts';
import { requireProgram } from './programs.ts';

export interface Reply {
  readonly status: number;
  readonly text: string;
}

export interface ApiServer {
  /** The path of a kubeconfig file for this server. */
  readonly kubeconfig: string;
  /** Validates strictly, so an unknown field is an error. A PATCH is a merge patch. */
  readonly send: (method: 'GET' | 'POST' | 'PATCH', path: string, body?: object) => Promise<Reply>;
  readonly stop: () => Promise<void>;
}

/** The path at which to create an object of this kind. */
export function collectionOf({ apiVersion, kind }: KubeObject<unknown>, namespace: string): string {
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  return `${group}/namespaces/${namespace}/${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`;
}

/** Starts kube-apiserver and etcd on loopback. There are no nodes or controllers, so no pod runs. */
export async function startApiServer(): Promise<ApiServer> {
  await requireProgram('etcd', 'etcd');
  await requireProgram('kube-apiserver', 'kubernetes-server');
  const folder = temporaryFolder('kubernetes');
  const [port, etcdPort, peerPort] = await Promise.all([freePort(), freePort(), freePort()]);
  const url = `https://127.0.0.1:${port}`;
  const etcdUrl = `http://127.0.0.1:${etcdPort}`;
  const token = randomUUID();
  const certificate = join(folder, 'apiserver.crt');
  const processes: TestProcess[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(processes.map((one) => one.stop('SIGKILL')));
    await rm(folder, { recursive: true, force: true });
  };
  const start = (program: string, flags: Readonly<Record<string, string>>): TestProcess => {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const started = startProcess(program, args, {
      cwd: folder,
      env: { PATH: process.env['PATH'] },
    });
    processes.push(started);
    return started;
  };

  try {
    await writeCredentials(folder, url, token);
    start('etcd', {
      'listen-client-urls': etcdUrl,
      'advertise-client-urls': etcdUrl,
      'listen-peer-urls': `http://127.0.0.1:${peerPort}`,
    });
    const server = start('kube-apiserver', {
      'etcd-servers': etcdUrl,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      // The default reconciler does not accept a loopback address.
      'endpoint-reconciler-type': 'none',
      'secure-port': String(port),
      'cert-dir': folder,
      'token-auth-file': 'tokens.csv',
      'authorization-mode': 'RBAC',
      'service-cluster-ip-range': '10.96.0.0/24',
      'service-account-issuer': url,
      'service-account-key-file': 'accounts.pem',
      'service-account-signing-key-file': 'accounts.pem',
    });
    // The server writes its key after its certificate.
    await server.waitUntil(() => existsSync(join(folder, 'apiserver.key')));
    const send = createSender(url, token, await readFile(certificate));
    await server.waitUntil(
      async () => (await send('GET', '/readyz').catch(() => undefined))?.status === 200,
    );
    return { kubeconfig: join(folder, 'kubeconfig'), send, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function writeCredentials(folder: string, server: string, token: string): Promise<void> {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const kubeconfig = {
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority': 'apiserver.crt' } }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  const files = {
    'accounts.pem': privateKey.export({ type: 'pkcs1', format: 'pem' }),
    'tokens.csv': `${token},test,test,system:masters\n`,
    kubeconfig: JSON.stringify(kubeconfig),
  };
  for (const [name, text] of Object.entries(files)) {
    await writeFile(join(folder, name), text, { mode: 0o600 });
  }
}

function createSender(url: string, token: string, ca: Buffer): ApiServer['send'] {
  const dispatcher = new Agent({ connect: { ca } });
  return async (method, path, body) => {
    const target = new URL(path, url);
    target.searchParams.set('fieldValidation', 'Strict');
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const response = await request(target, {
      method,
      dispatcher,
      headers: { authorization: `Bearer ${token}`, 'content-type': type },
      body: body === undefined ? null : JSON.stringify(body),
    });
    return { status: response.statusCode, text: await response.body.text() };
  };
}
