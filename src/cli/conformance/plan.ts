/** Chooses the checks. It first tries what most of them need, so that one cause does not break every clause. */
import { rejectionOf } from '../../platform/downstream/meaning.ts';
import type { ServiceResponse } from '../../platform/downstream/response.ts';
import type { Service } from '../../platform/downstream/service.ts';
import { usageError } from '../exit-codes.ts';
import { capabilityChecksOf } from './capability-checks.ts';
import { checksOf } from './checks.ts';
import { isShopService } from './contract.ts';
import { customChecks } from './custom-checks.ts';
import type { Capability, CheckRequest } from './request.ts';
import { checksOn, messageOf, newOrder, textOf, untried } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import { createCaller, send } from './service.ts';
import type { ServiceUnderCheck } from './service.ts';
import { verdictChecks } from './verdict-checks.ts';

interface Trial {
  rejection?: ServiceResponse;
  ledgerError?: string;
  /** Names the order, if it could not be compensated. */
  leftOver?: string;
}

/** These two are reported only if they are broken. */
const LEDGER = { clause: 'ledger', promises: 'lists the effects of an order' };
const CLEAN_UP = { clause: 'clean-up', promises: 'compensates the first sample order' };

const LEDGER_ADVICE = "No effects are checked. Add the endpoint, or pass --ledger ''.";

const SAMPLE_ADVICE = {
  payment: 'Name a payment method that it charges with --good-method.',
  inventory: `Name a SKU in stock with --step-body '{"items":[{"sku":"YOUR-SKU","quantity":1}]}'.`,
  step: 'Pass a --step-body that it accepts.',
};

/** @throws CommandFailure if the service is unreachable. */
export async function planChecks(
  service: Service,
  request: CheckRequest,
  capabilities: readonly Capability[],
): Promise<readonly Check[]> {
  const { service: kind, contract, patienceMs } = request;
  await requireReachable(service, request);
  const asRequested = createCaller(service, contract, patienceMs);
  if (kind === 'check') return verdictChecks(asRequested, contract);

  const { rejection, ledgerError, leftOver } = await trySample(asRequested);
  const ledgerPath = ledgerError === undefined ? contract.ledgerPath : undefined;
  const caller = createCaller(service, { ...contract, ledgerPath }, patienceMs);
  const faults = [
    ...(ledgerError === undefined ? [] : [broken(LEDGER, `${ledgerError}. ${LEDGER_ADVICE}`)]),
    ...(leftOver === undefined ? [] : [broken(CLEAN_UP, leftOver)]),
  ];
  if (kind === 'custom')
    return [...faults, ...customChecks(caller, contract, rejection !== undefined)];

  const checks = [
    ...checksOf(caller, contract),
    ...capabilityChecksOf(caller, contract, capabilities),
  ];
  if (rejection === undefined) return [...faults, ...checks];
  const sample = JSON.stringify(contract.step.body);
  const seen = `it rejects ${sample}: ${textOf(rejection)}. ${SAMPLE_ADVICE[kind]}`;
  const blocked = checks.map((check) =>
    check.clause === 'step' ? broken(check, seen) : untried(check, 'not tried: see "step"'),
  );
  return [...faults, ...blocked];
}

/** Any response will do. A shop's check or step need not handle a GET, so it gets a POST that has no effect. */
async function requireReachable(
  service: Service,
  { service: kind, contract }: CheckRequest,
): Promise<void> {
  const caller = createCaller(service, contract, 0);
  const order = newOrder(contract.keyName);
  try {
    if (kind === 'check') await caller.step(order);
    else if (kind === 'custom') await caller.compensate(order);
    else await send(service, { method: 'GET', path: '/' });
  } catch (error) {
    const url = isShopService(kind) ? `${service.url}${contract.step.path}` : service.url;
    throw usageError(`${url} is unreachable: ${messageOf(error)}. Nothing was checked.`);
  }
}

/** Sends the sample for one order, reads that order's ledger entries, and compensates it. */
async function trySample(caller: ServiceUnderCheck): Promise<Trial> {
  const trial: Trial = {};
  const { run } = checksOn(caller)(CLEAN_UP.clause, CLEAN_UP.promises, async (order) => {
    // The clause `step` reports any failure other than a rejection.
    const response = await caller.step(order).catch(() => undefined);
    if (response && rejectionOf(response)) trial.rejection = response;
    await caller.effects(order.orderId).catch((error: unknown) => {
      trial.ledgerError = messageOf(error);
    });
  });
  return run().then(
    () => trial,
    (error: unknown) => ({ ...trial, leftOver: messageOf(error) }),
  );
}

const broken = ({ clause, promises }: Pick<Check, 'clause' | 'promises'>, seen: string): Check => ({
  clause,
  promises,
  rounds: 1,
  run: () => Promise.reject(new Error(seen)),
});
