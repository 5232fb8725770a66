/**
 * Keeps a start without the shop's settings from running its orders on the demo provider. The payment database may be
 * elsewhere, as that of a shop's own service is, so the data folder has a mark of its own.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDemo } from '../platform/downstream/charges.ts';
import { callService } from '../platform/downstream/client.ts';
import type { Service } from '../platform/downstream/service.ts';
import { commandPool } from '../platform/postgres/pool.ts';
import { LIVE_DATA_ADVICE, mayHaveLiveData } from '../services/payment/live-data.ts';
import type { LaunchPlan } from './bundled-services.ts';
import type { StackSettings } from './environment.ts';
import { exists } from './exists.ts';

/** The adapter asks its provider before it responds. */
const PROVIDER_TIMEOUT_MS = 10_000;

const markOf = (dataDir: string): string => join(dataDir, 'real-payments');

const refusal = (what: string): Error =>
  new Error(`${what} may have real payments, so the demo does not start. ${LIVE_DATA_ADVICE}`);

/** @throws Error if the folder is marked, and no setting says what takes its payments. */
export async function requireNamedPayments({ config, dataDir, env }: StackSettings): Promise<void> {
  const isNamed = env['PAYMENT_URL'] !== undefined || config.payments.provider !== undefined;
  if (!isNamed && (await exists(markOf(dataDir)))) throw refusal(dataDir);
}

/**
 * Leaves out the demo if it would refuse its database, which a shop's own adapter may share.
 *
 * @throws Error if the orders have no other payment service.
 */
export async function withoutRefusingDemo(
  { config, env, services }: LaunchPlan,
  paymentDatabaseUrl: string,
  say: (line: string) => void,
): Promise<LaunchPlan['services']> {
  if (config.payments.provider !== undefined || !services.includes('payment')) return services;
  // Generous, because the machine is busy starting everything else.
  const pool = commandPool('start', paymentDatabaseUrl, { connectTimeoutMs: 30_000 });
  if (!(await mayHaveLiveData(pool).finally(() => pool.end()))) return services;
  if (env['PAYMENT_URL'] === undefined) throw refusal('The payment database');
  say(
    'The bundled payment service is not started: PAYMENT_URL is set, and its database may have real payments.',
  );
  return services.filter((name) => name !== 'payment');
}

/** Call it once the bundled services are up, because PAYMENT_URL may lead to one. */
export async function markIfReal({ config, dataDir, env }: StackSettings): Promise<void> {
  if (await exists(markOf(dataDir))) return;
  const isReal =
    env['PAYMENT_URL'] === undefined
      ? config.payments.isLive
      : !(await saysItIsTrial(config.payment).catch(() => false));
  if (isReal) await writeFile(markOf(dataDir), '');
}

async function saysItIsTrial(payment: Service): Promise<boolean> {
  if (await isDemo(payment)) return true;
  const call = { method: 'GET', path: '/provider' } as const;
  const { body } = await callService(payment, call, AbortSignal.timeout(PROVIDER_TIMEOUT_MS));
  return body?.['livemode'] === false;
}
