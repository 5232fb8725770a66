import { fullDiskUnder } from '../../launcher/full-disk.ts';
import { urlWarnings } from '../../platform/postgres/url.ts';
import { temporalConfig } from '../../platform/temporal/connect.ts';
import type { Context } from '../command.ts';
import { EXIT } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { findDeployment, ignoredStackAdvice } from '../deployment.ts';
import type { Deployment } from '../deployment.ts';
import { table } from '../terminal.ts';
import type { Style, Terminal } from '../terminal.ts';
import { unnamedServers } from '../unnamed-servers.ts';
import { USES } from '../used-settings.ts';
import { httpChecks } from './api-checks.ts';
import { attentionChecks } from './attention-checks.ts';
import { callChecks } from './call-checks.ts';
import { fail, warn } from './check.ts';
import type { Check } from './check.ts';
import { checkoutCheck } from './checkout-check.ts';
import { openDatabases } from './databases.ts';
import { inventoryCheck } from './inventory-checks.ts';
import { ledgerChecks } from './ledger-checks.ts';
import { paymentChecks, readProvider } from './payment-checks.ts';
import { encodingChecks, postgresChecks, spaceChecks } from './postgres-checks.ts';
import { queueChecks } from './queue-checks.ts';
import { shopStepChecks } from './shop-step-checks.ts';
import { connectForChecks, temporalChecks } from './temporal-checks.ts';
import { unpaidResolveCheck } from './resolve-check.ts';

const COLOURS: Readonly<Record<Check['state'], Style>> = {
  ok: 'green',
  warn: 'yellow',
  fail: 'red',
};

/** `doctor`: checks everything that an order depends on, and changes nothing. */
export async function doctor(
  { env: given, terminal }: Context,
  envFileWarnings: readonly string[],
): Promise<ExitCode> {
  const deployment = await findDeployment(given, USES.doctor);
  const { config, env, stackFolder } = deployment;
  terminal.note(
    stackFolder === undefined
      ? 'Checking the servers that the environment names …'
      : `Checking the stack on ${stackFolder} …`,
  );
  await using databases = await openDatabases(config);
  const { client, namespace, close } = connectForChecks(temporalConfig(env));
  try {
    const provider = readProvider(config.payment);
    const checks = await Promise.all([
      ...httpChecks(deployment),
      paymentChecks(deployment, provider),
      inventoryCheck(config),
      ledgerChecks(config, databases, provider),
      ...postgresChecks(databases),
      encodingChecks(databases),
      ...spaceChecks(databases),
      checkoutCheck(databases),
      callChecks(databases),
      ...attentionChecks(config, databases),
      unpaidResolveCheck(config, databases),
      shopStepChecks(config, databases),
      ...temporalChecks(client, namespace, config),
      queueChecks(client, config, databases),
    ]);
    const ran = checks.flat().filter(({ isSkipped }) => !isSkipped);
    return report(terminal, [
      ...envFileWarnings.map(envFileCheck),
      ...urlWarnings(config).map(databaseUrlCheck),
      ...addressCheck(deployment),
      ...(await withDiskCheck(stackFolder, [...databases.findings(), ...ran])),
    ]);
  } finally {
    await close();
  }
}

/** A full disk is the cause of the other failures, so their own advice would mislead. */
async function withDiskCheck(
  stackFolder: string | undefined,
  checks: readonly Check[],
): Promise<readonly Check[]> {
  const problem = stackFolder && (await fullDiskUnder(stackFolder));
  if (!problem) return checks;
  return [
    { name: 'disk', ...fail(problem, 'Free some space there, and run doctor again.') },
    ...checks.map((check) => (check.state === 'fail' ? { ...check, todo: 'See "disk".' } : check)),
  ];
}

const envFileCheck = (warning: string): Check => ({
  name: 'env file',
  ...warn(warning, 'Fix it, and restart the processes that read the file.'),
});

const databaseUrlCheck = (warning: string): Check => ({
  name: 'database URL',
  ...warn(warning, 'See docs/deployment.md#managed-and-shared-servers.'),
});

function addressCheck(deployment: Deployment): readonly Check[] {
  const { config, env, stackFolder } = deployment;
  const hasApi = stackFolder !== undefined || config.orderSagaUrl !== undefined;
  const unnamed = [...(hasApi ? [] : ['ORDER_SAGA_URL']), ...unnamedServers(deployment)];
  if (unnamed.length === 0) return [];
  const todo = 'Set them, and TASK_QUEUE and IDEMPOTENCY_TTL_SECONDS as the worker has them.';
  const found = warn(
    `not set, so this machine is checked: ${unnamed.join(', ')}`,
    `${todo} ${ignoredStackAdvice(env) ?? ''}`.trim(),
  );
  return [{ name: 'addresses', ...found }];
}

function report(terminal: Terminal, checks: readonly Check[]): ExitCode {
  const { json, out, paint } = terminal;
  const count = (state: Check['state']): number =>
    checks.filter((check) => check.state === state).length;
  const isSound = count('fail') === 0;
  if (json) out(JSON.stringify({ checks, isSound }));
  else {
    const lines = table(
      checks.map(({ name, state, detail }) => [paint(COLOURS[state], state), name, detail]),
    );
    for (const [index, line] of lines.entries()) {
      out(line);
      const todo = checks[index]?.todo;
      if (todo !== undefined) out(`      → ${todo}`);
    }
    out('');
    out(`${count('ok')} ok, ${count('warn')} to look at, ${count('fail')} failed`);
  }
  return isSound ? EXIT.done : EXIT.checkFailed;
}
