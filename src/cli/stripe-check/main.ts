/** Process: `order-saga stripe-check`. */
import { createInterface } from 'node:readline/promises';
import { parseArgs } from 'node:util';
import { parseConfig, processEnvironment } from '../../platform/config.js';
import { reasonOf } from '../../saga/common/index.js';
import { createStripeClient } from '../../services/payment/stripe/client.js';
import { createStripeProvider } from '../../services/payment/stripe/provider.js';
import { browserCheck, CHECKS } from './checks.js';
import type { Check } from './checks.js';
import { currencyChecks } from './currency-checks.js';
import { HELP } from './help.js';
import { createSandbox } from './sandbox.js';
import type { Sandbox } from './sandbox.js';

interface Finding {
  readonly name: string;
  readonly claim: string;
  readonly result: 'ok' | 'look' | 'failed';
  readonly remark: string | undefined;
}

/** The findings say what Stripe responded. */
const SILENT = { info: () => undefined, error: () => undefined };

process.exitCode = await main().catch((error: unknown) => {
  process.stderr.write(
    `${reasonOf(error)}\nNothing was checked. See: order-saga stripe-check --help\n`,
  );
  return 2;
});

async function main(): Promise<number> {
  const flag = { type: 'boolean' } as const;
  const { help, browser, json, patience } = parseArgs({
    options: { help: flag, browser: flag, json: flag, patience: { type: 'string', default: '60' } },
  }).values;
  if (help === true) {
    process.stdout.write(HELP);
    return 0;
  }
  if (!/^\d+$/.test(patience)) throw new Error(`--patience is in seconds, not "${patience}".`);
  const config = parseConfig(processEnvironment());
  if (!/^[sr]k_test_/.test(config.payments.stripe.secretKey ?? '')) {
    throw new Error(
      'STRIPE_SECRET_KEY must be a test key, which begins with sk_test_ or rk_test_.',
    );
  }
  const provider = createStripeProvider(config, SILENT);
  await provider.list(new Date());

  const sandbox = createSandbox(provider, Number(patience) * 1_000);
  const checks = [...CHECKS, ...currencyChecks(createStripeClient(config), SILENT)];
  if (browser === true) checks.push(browserCheck(ask));
  const findings: Finding[] = [];
  for (const check of checks) {
    const finding = await run(check, sandbox);
    findings.push(finding);
    if (json !== true) process.stdout.write(lineOf(finding));
  }
  const count = (wanted: Finding['result']): number =>
    findings.filter(({ result }) => result === wanted).length;
  const summary = `${count('ok')} passed, ${count('failed')} failed, ${count('look')} to look at`;
  process.stdout.write(`${json === true ? JSON.stringify(findings, null, 2) : summary}\n`);
  return count('failed') === 0 ? 0 : 1;
}

async function run({ name, claim, needsLook, run }: Check, sandbox: Sandbox): Promise<Finding> {
  try {
    return { name, claim, result: needsLook === true ? 'look' : 'ok', remark: await run(sandbox) };
  } catch (error) {
    return { name, claim, result: 'failed', remark: reasonOf(error).split('\n')[0] };
  } finally {
    await sandbox.cleanUp();
  }
}

function lineOf({ name, claim, result, remark }: Finding): string {
  const mark = result === 'failed' ? 'FAILED' : result;
  return `${mark.padEnd(6)} ${name.padEnd(14)} ${claim}\n${remark ? `       ${remark}\n` : ''}`;
}

async function ask(text: string): Promise<void> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  await terminal.question(`${text}\n`);
  terminal.close();
}
