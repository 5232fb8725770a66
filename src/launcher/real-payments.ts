/**
 * Keeps a start without the shop's settings from running its orders on the demo provider. The payment database may be
 * elsewhere, as that of a shop's own service is, so the data folder has a mark of its own.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isTrial } from '../platform/downstream/charges.ts';
import { LIVE_DATA_ADVICE, mayHaveLiveData } from '../services/payment/live-data.ts';
import type { LaunchPlan } from './bundled-services.ts';
import type { StackSettings } from './environment.ts';
import { exists } from './exists.ts';
import { withPool } from './postgres/with-pool.ts';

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
  if (!(await withPool(paymentDatabaseUrl, mayHaveLiveData))) return services;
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
      : !(await isTrial(config.payment).catch(() => false));
  if (isReal) await writeFile(markOf(dataDir), '');
}
