import { createInterface } from 'node:readline/promises';
import { parseConfig } from '../../platform/config/config.ts';
import { isTestKey } from '../../platform/config/stripe-keys.ts';
import { InvalidRequest } from '../../services/payment/adapter/provider-errors.ts';
import { createStripeClient } from '../../services/payment/stripe/client.ts';
import { createStripeProvider } from '../../services/payment/stripe/provider.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { Context } from '../command.ts';
import { EXIT, usageError } from '../exit-codes.ts';
import type { ExitCode } from '../exit-codes.ts';
import { USES } from '../used-settings.ts';
import { changeChecks } from './change-checks.ts';
import { browserCheck, CHECKS } from './checks.ts';
import type { Check } from './checks.ts';
import { currencyChecks } from './currency-checks.ts';
import { methodChecks } from './method-checks.ts';
import { createSandbox } from './sandbox.ts';
import type { Sandbox } from './sandbox.ts';
import { tokenCheck } from './token-check.ts';

export interface StripeCheckOptions {
  readonly browser?: boolean;
  /** How long a check may wait, in seconds. */
  readonly patience: number;
}

interface Finding {
  readonly name: string;
  readonly claim: string;
  readonly result: 'ok' | 'look' | 'failed';
  readonly remark: string | undefined;
}

/** The findings say what Stripe responded. */
const SILENT = { info: () => undefined, error: () => undefined };

/** `stripe-check`: checks that a Stripe sandbox behaves as the payment service assumes. */
export function stripeCheck(context: Context, options: StripeCheckOptions): Promise<ExitCode> {
  return runChecks(context, options).catch((error: unknown) => {
    throw usageError(reasonOf(error), 'Nothing was checked. See: order-saga stripe-check --help');
  });
}

async function runChecks(
  { env, terminal: { json, out } }: Context,
  { browser, patience }: StripeCheckOptions,
): Promise<ExitCode> {
  const config = parseConfig(env, USES.stripe);
  if (!isTestKey(config.payments.stripe.secretKey)) {
    throw new Error(
      'STRIPE_SECRET_KEY must be a test key, which begins with sk_test_ or rk_test_.',
    );
  }
  const provider = createStripeProvider(config, SILENT);
  await provider.list(new Date());

  const sandbox = createSandbox(provider, patience * 1_000);
  const client = createStripeClient(config);
  const checks = [
    ...CHECKS,
    tokenCheck(client, SILENT),
    ...methodChecks(client, SILENT),
    ...changeChecks(client),
    ...currencyChecks(client, SILENT),
  ];
  if (browser === true) checks.push(browserCheck(ask));
  const findings: Finding[] = [];
  for (const check of checks) {
    const finding = await run(check, sandbox);
    findings.push(finding);
    if (!json) out(lineOf(finding));
  }
  const count = (wanted: Finding['result']): number =>
    findings.filter(({ result }) => result === wanted).length;
  const summary = `${count('ok')} passed, ${count('failed')} failed, ${count('look')} to look at`;
  out(json ? JSON.stringify(findings, null, 2) : summary);
  return count('failed') === 0 ? EXIT.done : EXIT.failed;
}

async function run({ name, claim, needsLook, run }: Check, sandbox: Sandbox): Promise<Finding> {
  try {
    return { name, claim, result: needsLook === true ? 'look' : 'ok', remark: await run(sandbox) };
  } catch (error) {
    const reason =
      error instanceof InvalidRequest ? `${error.explanation} (${error.code})` : reasonOf(error);
    return { name, claim, result: 'failed', remark: reason.split('\n')[0] };
  } finally {
    await sandbox.cleanUp();
  }
}

function lineOf({ name, claim, result, remark }: Finding): string {
  const mark = result === 'failed' ? 'FAILED' : result;
  return `${mark.padEnd(6)} ${name.padEnd(14)} ${claim}${remark ? `\n       ${remark}` : ''}`;
}

async function ask(text: string): Promise<void> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  await terminal.question(`${text}\n`);
  terminal.close();
}
