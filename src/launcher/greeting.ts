import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { isFromFile } from '../platform/config/config.ts';
import { urlWarnings } from '../platform/postgres/url.ts';
import { shellWord } from '../util/shell-word.ts';
import type { StackSettings } from './environment.ts';
import { passwordFile } from './postgres/place.ts';
import { PROCESSES } from './stack-file.ts';
import type { Stack } from './stack-file.ts';
import { unreadEnvFileWarning } from './unread-env-file.ts';

export interface Addresses {
  readonly api: string;
  readonly worker: string | undefined;
  readonly payment: string;
  readonly inventory: string;
  readonly temporal: string;
  readonly temporalUi: string | undefined;
  /** The database's URL, without the password. */
  readonly postgres: string;
  readonly postgresFolder: string | undefined;
}

/** The text for a ready stack: its addresses, an example order, and how to stop it. */
export function greeting(settings: StackSettings, addresses: Addresses): readonly string[] {
  const { dataDir, config, tokenFiles } = settings;
  const rows: readonly (readonly [string, string | undefined])[] = [
    ['Support console', `${addresses.api}/`],
    ['API', addresses.api],
    ['Worker', addresses.worker],
    ['Payment', addresses.payment],
    ...stripeRows(settings, addresses.api),
    ['Inventory', addresses.inventory],
    ['Temporal Web UI', addresses.temporalUi],
    ['Temporal', addresses.temporal],
    ['Postgres', addresses.postgres],
    ...urlWarnings(config).map((warning) => ['Warning', warning] as const),
    // The file is shown only if the orders database is embedded. The other two may be embedded without it.
    ['Password file', config.databaseUrl === undefined ? passwordFile(dataDir) : undefined],
    ['Tenant token', tokenFiles?.['API_KEYS']],
    ['Operator token', tokenFiles?.['OPERATOR_KEYS']],
    ['Data', dataDir],
    ['Postgres data', addresses.postgresFolder],
    ['Logs', join(dataDir, 'logs')],
    ['Warning', unreadEnvFileWarning()],
  ];
  return [
    '',
    'Order Saga runs.',
    ...rows.flatMap(([name, value]) =>
      value === undefined ? [] : [`  ${name.padEnd(18)} ${value}`],
    ),
    '',
    ...exampleOrder(settings, addresses.api),
    '',
    'Ctrl-c drains and stops everything; the data stays.',
  ];
}

function stripeRows(
  { config, env }: StackSettings,
  api: string,
): readonly (readonly [string, string])[] {
  const { provider, isLive, stripe } = config.payments;
  if (provider !== 'stripe') return [];
  const mode = isLive ? 'LIVE mode: orders move real money' : 'test mode';
  return [
    ['Stripe', env['PAYMENT_URL'] === undefined ? mode : 'through the service at PAYMENT_URL'],
    [
      'Stripe webhooks',
      stripe.webhookSecrets === undefined
        ? 'off: STRIPE_WEBHOOK_SECRET is not set, so pending payments are polled'
        : `${api}/stripe/webhook`,
    ],
  ];
}

/** It shows no token from a file. With a live key it shows no token, and no payment method: Stripe's test methods do not work there. */
function exampleOrder({ config, env, tokenFiles }: StackSettings, api: string): readonly string[] {
  const { apiKeys, payments, orderDefaults } = config;
  const { isLive, provider } = payments;
  const token = isLive || isFromFile(env['API_KEYS']) ? undefined : apiKeys[0]?.token;
  const file = tokenFiles?.['API_KEYS'];
  const authorization =
    file === undefined
      ? token && shellWord(`Authorization: Bearer ${token}`)
      : `"Authorization: Bearer $(cat ${shellWord(file)})"`;
  const testMethod = provider === 'stripe' ? 'pm_card_visa' : 'pm_ok';
  const body = {
    userId: 'user-1',
    amount: 1_000,
    ...((provider === 'stripe' || !orderDefaults) && {
      currency: 'USD',
      items: [{ sku: 'DEFAULT', quantity: 1 }],
      paymentMethod: isLive ? 'YOUR_PAYMENT_METHOD_ID' : testMethod,
    }),
  };
  return [
    authorization === undefined
      ? 'Place an order, with a tenant’s token in ORDER_SAGA_TOKEN:'
      : 'Place an order:',
    `  curl -i ${api}/orders -H ${authorization ?? '"Authorization: Bearer $ORDER_SAGA_TOKEN"'} ` +
      `-H 'Content-Type: application/json' -H 'Idempotency-Key: ${randomUUID()}' ` +
      `-d ${shellWord(JSON.stringify(body))}`,
  ];
}

/** The message for a second start on the same data folder. */
export function alreadyRunning(
  dataDir: string,
  launcherPid: number,
  stack: Stack | undefined,
): readonly string[] {
  const processes = PROCESSES.flatMap((name) => {
    const entry = stack?.roles[name];
    return entry === undefined
      ? []
      : [`  ${name.padEnd(10)} pid ${entry.pid}  ${entry.url ?? ''}`.trimEnd()];
  });
  return [
    `The stack in ${dataDir} is already running (launcher pid ${launcherPid}). Nothing was changed.`,
    ...processes,
    `Stop it with ctrl-c in its terminal, or with: kill ${launcherPid}`,
    'To run a second stack, set another DATA_DIR and other ports.',
  ];
}
