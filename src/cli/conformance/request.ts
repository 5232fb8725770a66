import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../../platform/config/config.ts';
import type { Body } from '../../platform/downstream/response.ts';
import { readService } from '../../platform/downstream/service.ts';
import type { Service } from '../../platform/downstream/service.ts';
import {
  INVENTORY_CAPABILITIES,
  PAYMENT_CAPABILITIES,
  readCapabilities,
} from '../../platform/settings/services.ts';
import { ConfigError, readVariables } from '../../platform/config/variables.ts';
import type { Environment, Variables } from '../../platform/config/variables.ts';
import { usageError } from '../exit-codes.ts';
import { CONTRACTS, isShopService, reservationsOf, shopContract } from './contract.ts';
import type { Contract, ShopService } from './contract.ts';

/** The service and the options of `conformance`, as commander parses them. */
export interface ConformanceOptions {
  readonly service: 'payment' | 'inventory' | 'step' | ShopService;
  readonly url?: string;
  readonly patience: number;
  readonly capabilities?: string;
  readonly goodMethod?: string;
  readonly declinedMethod?: string;
  readonly pendingMethod?: string;
  readonly stepPath?: string;
  readonly stepBody?: Body;
  readonly otherBody?: Body;
  readonly undoPath?: string;
  readonly keyMember?: string;
  readonly undone?: string;
  readonly refusedBody?: Body;
  readonly ledger?: string;
}

/** What to check, after the options have been validated against each other. */
export interface CheckRequest {
  readonly service: ConformanceOptions['service'];
  readonly contract: Contract;
  /** The service's URL, or undefined for the configured service. */
  readonly url: string | undefined;
  readonly capabilities?: readonly Capability[];
  readonly patienceMs: number;
}

const CAPABILITIES = { payment: PAYMENT_CAPABILITIES, inventory: INVENTORY_CAPABILITIES };

export type Capability = (typeof CAPABILITIES)[keyof typeof CAPABILITIES][number];

/** The services whose paths and fields the options may change. */
const DESCRIBED = ['payment', 'inventory', 'step'];

/** Each option that applies only to some services. */
const LIMITED_FLAGS: readonly (readonly [string, keyof ConformanceOptions, readonly string[]])[] = [
  ['--good-method', 'goodMethod', ['payment']],
  ['--declined-method', 'declinedMethod', ['payment']],
  ['--pending-method', 'pendingMethod', ['payment']],
  ['--step-path', 'stepPath', DESCRIBED],
  ['--other-body', 'otherBody', DESCRIBED],
  ['--undo-path', 'undoPath', DESCRIBED],
  ['--key-member', 'keyMember', DESCRIBED],
  ['--undone', 'undone', DESCRIBED],
  ['--ledger', 'ledger', [...DESCRIBED, 'custom']],
];

/** Whether the settings hold this service's URL and token. */
export const isConfigured = (service: string): service is keyof typeof CONTRACTS =>
  service in CONTRACTS;

/** The refund clauses split a charge into parts. */
const MIN_REFUNDABLE_AMOUNT = 20;

const invalid = (message: string): Error =>
  usageError(message, 'See: order-saga conformance --help');

/** @throws CommandFailure for a usage error, as do the other functions in this file. */
export function requestOf(options: ConformanceOptions): CheckRequest {
  const { service, capabilities } = options;
  for (const [flag, name, services] of LIMITED_FLAGS) {
    if (name in options && !services.includes(service)) {
      throw invalid(`${flag} applies only to ${services.join(', ')}.`);
    }
  }
  const url = isConfigured(service) ? options.url : required('--url', options.url);
  if (url !== undefined && (!/^https?:\/\//.test(url) || !URL.canParse(url))) {
    // This check is not an argument parser: commander would print the value, which may hold a password.
    throw invalid('--url must be a URL that begins with http:// or https://.');
  }
  return {
    service,
    contract: isShopService(service)
      ? shopContractOf(service, options)
      : contractOf(options, defaultsOf(options)),
    url,
    ...(capabilities !== undefined && { capabilities: capabilitiesOf(service, capabilities) }),
    patienceMs: options.patience * 1_000,
  };
}

/** The service at `--url`, or else the configured one, with the token and the proxy that a worker would use. */
export function serviceToCheck({ service, url }: CheckRequest, config: Config): Service {
  if (url === undefined && isConfigured(service)) {
    if (service === 'inventory' || !config.payments.isLive) return config[service];
    throw invalid('STRIPE_SECRET_KEY is a live key, and the check charges. Use a test key.');
  }
  const names = { url: '--url', token: `${service.toUpperCase()}_TOKEN` };
  const given = { '--url': url, [names.token]: isConfigured(service) ? config[service].token : '' };
  const address = readFlags(given, (variables) => readService(variables, names));
  const base = isShopService(service) ? new URL(address.url).origin : address.url;
  return { ...address, url: base, proxy: config.outboundProxy };
}

export function capabilitiesToCheck(
  { service, url, capabilities, contract }: CheckRequest,
  config: Config,
): readonly Capability[] {
  const configured =
    service === 'payment' ? config.payments.capabilities : config.inventoryCapabilities;
  const checked: readonly Capability[] = capabilities ?? (url === undefined ? configured : []);
  const isDivisible = Number(contract.step.body['amount']) >= MIN_REFUNDABLE_AMOUNT;
  if (checked.includes('refunds') && !isDivisible) {
    throw invalid(
      `--step-body needs an amount of at least ${MIN_REFUNDABLE_AMOUNT} to check refunds.`,
    );
  }
  return checked;
}

function capabilitiesOf(service: CheckRequest['service'], text: string): readonly Capability[] {
  const flag = '--capabilities';
  if (!isConfigured(service)) throw invalid(`${flag} applies only to payment and inventory.`);
  const known: readonly Capability[] = CAPABILITIES[service];
  return readFlags({ [flag]: text }, (variables) => readCapabilities(variables, flag, known)) ?? [];
}

/** Checks flags by the rules of the variables that they replace. */
function readFlags<T>(given: Environment, read: (variables: Variables) => T): T {
  try {
    return readVariables(given, read);
  } catch (error) {
    throw error instanceof ConfigError ? invalid(error.problems.join('\n')) : error;
  }
}

function shopContractOf(
  service: ShopService,
  { url, stepBody, refusedBody, ledger }: ConformanceOptions,
): Contract {
  const { step, ...rest } = shopContract(service, required('--url', url));
  return {
    ...rest,
    step: {
      ...step,
      body: { ...step.body, ...stepBody },
      rejectedBodies: refusedBody === undefined ? [] : [refusedBody],
    },
    ledgerPath: ledger || undefined,
  };
}

/** An inventory's other requests use the first item of `--step-body`, so that one option sets the SKU. */
function defaultsOf({ service, stepBody }: ConformanceOptions): Contract | undefined {
  if (service !== 'inventory') return service === 'payment' ? CONTRACTS.payment : undefined;
  const { inventory } = CONTRACTS;
  const { sku, quantity } = Object([stepBody?.['items']].flat()[0]) as Body;
  if (typeof sku !== 'string' || typeof quantity !== 'number') return inventory;
  return { ...inventory, step: { ...inventory.step, ...reservationsOf({ sku, quantity }) } };
}

/** @param defaults the contract of a bundled service. Undefined for a step that only the options describe. */
function contractOf(options: ConformanceOptions, defaults: Contract | undefined): Contract {
  const { goodMethod, declinedMethod, pendingMethod, refusedBody } = options;
  const { step, compensation } = defaults ?? {};
  const outcome = required('--undone', options.undone ?? compensation?.outcome);
  const body = {
    ...required('--step-body', options.stepBody ?? step?.body),
    ...(goodMethod !== undefined && { paymentMethod: goodMethod }),
  };
  const otherBody = required('--other-body', options.otherBody ?? step?.otherBody);
  if (isDeepStrictEqual({ ...body, ...otherBody }, body)) {
    throw invalid('--other-body must change something in --step-body.');
  }
  return {
    step: {
      path: required('--step-path', options.stepPath ?? step?.path),
      body,
      otherBody,
      ...(step?.otherCurrency && { otherCurrency: step.otherCurrency }),
      ...(step?.extraFields && { extraFields: step.extraFields }),
      rejectedBodies: [
        ...(refusedBody === undefined ? [] : [refusedBody]),
        ...(declinedMethod === undefined ? [] : [{ paymentMethod: declinedMethod }]),
        // The defaults still apply: a service must also reject a payment method or SKU that it does not know.
        ...(step?.rejectedBodies ?? []),
      ],
      rejectionProblem: step?.rejectionProblem,
      needsKey: step?.needsKey ?? true,
      echoedFields: step?.echoedFields ?? [],
      checksState: step?.checksState ?? false,
    },
    compensation: {
      path: required('--undo-path', options.undoPath ?? compensation?.path),
      keyField: required('--key-member', options.keyMember ?? compensation?.keyField),
      outcome,
      repeatOutcome: `already-${outcome}`,
    },
    ledgerPath: (options.ledger ?? defaults?.ledgerPath) || undefined,
    ...(pendingMethod !== undefined && { pendingMethod }),
  };
}

function required<T>(flag: string, value: T | undefined): T {
  if (value === undefined) throw invalid(`${flag} is required.`);
  return value;
}
