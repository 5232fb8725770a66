/** `npm run storefront`: runs examples/storefront on the packed client, with a stack of its own. */
import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { OrderSaga } from '../src/client/index.ts';

const ROOT = join(import.meta.dirname, '..');
const SHOP = join(ROOT, 'examples/storefront');
const CLI = join(ROOT, 'bin/order-saga.js');

const provider = process.env['STRIPE_PUBLISHABLE_KEY'] ? 'stripe' : 'demo';
const env = {
  // One provider cannot refund the other's payments, so each has its own data.
  DATA_DIR: join(SHOP, '.data', provider),
  PORT: '3000',
  SHOP_PORT: '4000',
  ...process.env,
  PAYMENT_PROVIDER: provider,
};

const run = (cwd: string, program: string, ...args: string[]): string =>
  execFileSync(program, args, { cwd, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });

/** If one process ends, so does the other. */
const children: ChildProcess[] = [];
const stop = (): void => children.forEach((child) => child.kill());

function start(args: readonly string[], variables: object = {}): NodeJS.ReadableStream {
  // In a group of its own, so that ctrl-c reaches it once.
  const child = spawn(process.execPath, args, {
    env: { ...env, ...variables },
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  });
  children.push(child);
  child.stdout.pipe(process.stdout, { end: false });
  child.once('exit', (code) => {
    process.exitCode ||= code ?? 0;
    stop();
  });
  return child.stdout;
}

/** @returns false if the stack has ended instead, as it does if a port is taken. */
async function startStack(): Promise<boolean> {
  const lines = createInterface(start([CLI, 'start']));
  const isReady = new Promise<boolean>((resolve) => {
    lines.on('line', (line) => line.startsWith('Ctrl-c drains') && resolve(true));
  });
  return Promise.race([isReady, once(lines, 'close').then(() => false)]);
}

/** Replaces the endpoint of an earlier run, because a secret is shown only once. @returns the secret. */
async function registerWebhook(api: { url: string; token: string }): Promise<string> {
  const client = new OrderSaga(api);
  const url = `http://127.0.0.1:${env.SHOP_PORT}/webhook`;
  const { endpoints } = await client.request<{ endpoints: { id: string; url: string }[] }>(
    '/webhook-endpoints',
  );
  for (const { id } of endpoints.filter((one) => one.url === url)) {
    await client.request(`/webhook-endpoints/${id}`, { method: 'DELETE' });
  }
  const body = { url, events: ['order.confirmed'] };
  const { secret } = await client.request<{ secret: string }>('/webhook-endpoints', {
    method: 'POST',
    body,
  });
  return secret;
}

const packed = run(ROOT, 'npm', 'run', '--silent', 'pack:client', '--', SHOP);
const tarball = packed.trim().split('\n').at(-1) ?? '';
run(SHOP, 'npm', 'install', '--no-save', '--no-audit', '--no-fund', tarball);

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'exit']) process.on(signal, stop);
if (await startStack()) {
  run(SHOP, process.execPath, CLI, 'stock', 'import', 'stock.csv');
  const stack = JSON.parse(readFileSync(join(env.DATA_DIR, 'stack.json'), 'utf8')) as {
    env: { API_KEYS: string; INVENTORY_URL: string; INVENTORY_TOKEN?: string };
  };
  const { API_KEYS, INVENTORY_URL, INVENTORY_TOKEN } = stack.env;
  const api = {
    url: `http://127.0.0.1:${env.PORT}`,
    token: /:([^,\s]+)/.exec(API_KEYS)?.[1] ?? '',
  };
  start([join(SHOP, 'server.js')], {
    ORDER_SAGA_URL: api.url,
    ORDER_SAGA_TOKEN: api.token,
    INVENTORY_URL,
    INVENTORY_TOKEN,
    WEBHOOK_SECRET: await registerWebhook(api),
  });
}
