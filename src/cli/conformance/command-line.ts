import { isDeepStrictEqual, parseArgs } from 'node:util';
import type { Config } from '../../platform/config.js';
import type { Body } from '../../platform/downstream/response.js';
import { readService } from '../../platform/downstream/service.js';
import type { Service } from '../../platform/downstream/service.js';
import { readCapabilities } from '../../platform/payment-config.js';
import type { PaymentCapability } from '../../platform/payment-config.js';
import { ConfigError, readVariables } from '../../platform/variables.js';
import type { Environment, Variables } from '../../platform/variables.js';
import { reasonOf } from '../../saga/common/index.js';
import { CONTRACTS } from './contract.js';
import type { Contract } from './contract.js';

export const HELP = `Usage: order-saga conformance <payment|inventory|step> [--url <address>] [options]

Checks a service against each clause of the contract in docs/downstream.md. The check makes real calls for
orders named CHECK-…, and compensates each order afterwards. Run it against a sandbox.

  payment          Checks POST /charges and POST /refunds.
    --capabilities     Also check these: none, or a list of pending, capture and refunds.
                       Default: none with --url, and otherwise PAYMENT_CAPABILITIES.
    --good-method      A payment method that is charged. Default: pm_ok.
    --declined-method  A payment method that is declined. Default: pm_declined.
    --pending-method   A payment method that waits for the customer. Default: pm_requires_action.
  inventory        Checks POST /reservations and POST /releases.
  step             Checks the service of your own step, which these options describe. With payment or
                   inventory, they replace the defaults, for example to use your own SKUs.
    --step-path        The path of the step, such as /awards.
    --step-body        Its body without orderId, such as '{"points":10}'.
    --other-body       The fields that differ in a second valid request, such as '{"points":20}'.
    --undo-path        The path of the compensation, such as /revocations.
    --key-member       The field that holds the step key, such as awardKey.
    --undone           The outcome of the first compensation, such as revoked. Later ones return already-revoked.
    --refused-body     Optional. The fields that differ in a request that the service rejects.
    --ledger           Optional. A path that lists one entry per effect for ?orderId=. Pass '' for no ledger.

Options:
  --url            The service's URL. A user:password@ in it is sent as Basic authentication.
                   Default: PAYMENT_URL or INVENTORY_URL.
  --patience       How many seconds to retry a call that returns 503 because its outcome comes later. Default: 2.
  --json           Print the results as JSON.
  --help           Show this text.

The check sends PAYMENT_TOKEN to a payment service and INVENTORY_TOKEN to an inventory service, as a bearer token.
It sends no token to your own step. OUTBOUND_PROXY applies as it does to the worker.

Exit codes: 0 no clause is broken, 1 a clause is broken, 2 a usage error or an unreachable service.
`;

export type Command =
  | { readonly name: 'help' }
  | {
      readonly name: 'check';
      readonly service: 'payment' | 'inventory' | 'step';
      readonly contract: Contract;
      /** Undefined for the configured service. */
      readonly url: string | undefined;
      readonly capabilities?: readonly PaymentCapability[];
      readonly patienceMs: number;
      readonly json: boolean;
    };

/** The command line is not understood; the message says what is wrong with it. */
export class UsageError extends Error {}

const TEXTS = {
  url: { type: 'string' },
  'step-path': { type: 'string' },
  'step-body': { type: 'string' },
  'other-body': { type: 'string' },
  'refused-body': { type: 'string' },
  'undo-path': { type: 'string' },
  'key-member': { type: 'string' },
  undone: { type: 'string' },
  ledger: { type: 'string' },
  patience: { type: 'string' },
  capabilities: { type: 'string' },
  'good-method': { type: 'string' },
  'declined-method': { type: 'string' },
  'pending-method': { type: 'string' },
} as const;

const PAYMENT_FLAGS = ['capabilities', 'good-method', 'declined-method', 'pending-method'] as const;

/** The refund clauses split a charge into parts. */
const MIN_REFUNDABLE_AMOUNT = 20;

type Values = Partial<Record<keyof typeof TEXTS, string>> & {
  readonly json?: boolean;
  readonly help?: boolean;
};

/** @throws UsageError */
export function parseCommand(args: readonly string[]): Command {
  const { values, positionals } = parsed(args);
  const [service, ...more] = positionals;
  if (values.help === true || service === 'help') return { name: 'help' };
  if ((service !== 'payment' && service !== 'inventory' && service !== 'step') || more.length > 0) {
    throw new UsageError('Name the service to check: payment, inventory or step.');
  }
  const misplaced = PAYMENT_FLAGS.find((name) => service !== 'payment' && name in values);
  if (misplaced !== undefined) throw new UsageError(`--${misplaced} applies only to payment.`);
  const url = service === 'step' ? given(values, 'url') : optional(values, 'url');
  if (url !== undefined && (!/^https?:\/\//.test(url) || !URL.canParse(url))) {
    // The value may hold a password, so it is not repeated.
    throw new UsageError('--url must be a URL that begins with http:// or https://.');
  }
  const patience = values.patience ?? '2';
  if (!/^\d+$/.test(patience)) throw new UsageError(`--patience is in seconds, not ${patience}`);
  return {
    name: 'check',
    service,
    contract: contractOf(values, service === 'step' ? undefined : CONTRACTS[service]),
    url,
    ...(values.capabilities !== undefined && { capabilities: capabilitiesOf(values.capabilities) }),
    patienceMs: Number(patience) * 1_000,
    json: values.json === true,
  };
}

/** The service at `--url` or else the configured one, with the token and the proxy that a worker would use. @throws UsageError */
export function serviceToCheck(
  { service, url }: Extract<Command, { name: 'check' }>,
  config: Config,
): Service {
  if (url === undefined && service !== 'step') {
    if (service === 'inventory' || !config.payments.isLive) return config[service];
    throw new UsageError('STRIPE_SECRET_KEY is a live key, and the check charges. Use a test key.');
  }
  const names = { url: '--url', token: `${service.toUpperCase()}_TOKEN` };
  const given = { '--url': url, [names.token]: service === 'step' ? '' : config[service].token };
  const address = readFlags(given, (variables) => readService(variables, names));
  return { ...address, proxy: config.outboundProxy };
}

/** @throws UsageError */
export function capabilitiesToCheck(
  { service, url, capabilities, contract }: Extract<Command, { name: 'check' }>,
  config: Config,
): readonly PaymentCapability[] {
  const isConfigured = service === 'payment' && url === undefined;
  const checked = capabilities ?? (isConfigured ? config.payments.capabilities : []);
  const isDivisible = Number(contract.forward.body['amount']) >= MIN_REFUNDABLE_AMOUNT;
  if (checked.includes('refunds') && !isDivisible) {
    throw new UsageError(
      `--step-body needs an amount of at least ${MIN_REFUNDABLE_AMOUNT} to check refunds.`,
    );
  }
  return checked;
}

function capabilitiesOf(text: string): readonly PaymentCapability[] {
  const flag = '--capabilities';
  return readFlags({ [flag]: text }, (variables) => readCapabilities(variables, flag)) ?? [];
}

/** Checks flags by the rules of the variables that they replace. @throws UsageError */
function readFlags<T>(given: Environment, read: (variables: Variables) => T): T {
  try {
    return readVariables(given, read);
  } catch (error) {
    throw error instanceof ConfigError ? new UsageError(error.problems.join('\n')) : error;
  }
}

/** @param own what holds where an option is left out; undefined for a step that only the options describe. */
function contractOf(values: Values, own: Contract | undefined): Contract {
  const undone = given(values, 'undone', own?.undo.undone);
  const good = optional(values, 'good-method');
  const declined = optional(values, 'declined-method');
  const pendingMethod = optional(values, 'pending-method');
  const body = {
    ...bodyOf(values, 'step-body', own?.forward.body),
    ...(good !== undefined && { paymentMethod: good }),
  };
  const otherBody = bodyOf(values, 'other-body', own?.forward.otherBody);
  if (isDeepStrictEqual({ ...body, ...otherBody }, body)) {
    throw new UsageError('--other-body must change something in --step-body.');
  }
  return {
    forward: {
      path: given(values, 'step-path', own?.forward.path),
      body,
      otherBody,
      ...(own?.forward.otherCurrency && { otherCurrency: own.forward.otherCurrency }),
      refusedBodies: [
        ...(values['refused-body'] === undefined ? [] : [bodyOf(values, 'refused-body')]),
        ...(declined === undefined ? [] : [{ paymentMethod: declined }]),
        // Where yours have other names, these are unknown: that is a no, too.
        ...(own?.forward.refusedBodies ?? []),
      ],
      refusal: own?.forward.refusal,
      needsKey: own?.forward.needsKey ?? true,
      repeats: own?.forward.repeats ?? [],
    },
    undo: {
      path: given(values, 'undo-path', own?.undo.path),
      keyMember: given(values, 'key-member', own?.undo.keyMember),
      undone,
      alreadyUndone: `already-${undone}`,
    },
    ledgerPath: (values.ledger ?? own?.ledgerPath) || undefined,
    ...(pendingMethod !== undefined && { pendingMethod }),
  };
}

function parsed(args: readonly string[]): { values: Values; positionals: string[] } {
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: { ...TEXTS, json: { type: 'boolean' }, help: { type: 'boolean' } },
    });
  } catch (error) {
    throw new UsageError(reasonOf(error));
  }
}

function given(values: Values, name: keyof typeof TEXTS, own?: string): string {
  const value = values[name] ?? own;
  if (value === undefined || value === '') throw new UsageError(`--${name} is required.`);
  return value;
}

const optional = (values: Values, name: keyof typeof TEXTS): string | undefined =>
  values[name] === undefined ? undefined : given(values, name);

function bodyOf(values: Values, name: keyof typeof TEXTS, own?: Body): Body {
  if (own !== undefined && values[name] === undefined) return own;
  const text = given(values, name);
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Body;
  } catch {
    // Said below.
  }
  throw new UsageError(`--${name} must be a JSON object: ${text}`);
}
