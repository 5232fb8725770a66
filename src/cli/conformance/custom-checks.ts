/** The clauses of a service in ORDER_STEPS. Its step may wait or reject, so each expectation follows from its state. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Body } from '../../platform/downstream/response.ts';
import {
  assertSameFields,
  COMPENSATE_AFTER_MS,
  CONCURRENCY,
  DISCONNECT_AFTER_MS,
  keyRequiredCheck,
  RACES,
  requireOutcome,
  tombstoneCheck,
} from './checks.ts';
import type { Contract } from './contract.ts';
import { checksOn, NO_LEDGER, untried } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';
import {
  assertState,
  detailsWarning,
  ORDER_VARIANTS,
  shopCalls,
  withoutRefusedBody,
} from './shop-calls.ts';
import type { ShopResponse } from './shop-calls.ts';

const NEEDS_ACCEPTANCE = 'not checked: it needs a --step-body that the service accepts';

/** The clauses that a service can show although it rejects the sample. */
const WITHOUT_EFFECT = ['step', 'key-required', 'restore', 'refusal', 'tombstone'];

const REPEATED = 'already-compensated';

export function customChecks(
  service: ServiceUnderCheck,
  contract: Contract,
  rejectsSample: boolean,
): readonly Check[] {
  const checks = [
    ...forwardChecks(service, contract, rejectsSample),
    refusalCheck(service, contract, rejectsSample),
    ...compensationChecks(service, contract),
  ];
  if (!rejectsSample) return checks;
  return checks.map((check) =>
    WITHOUT_EFFECT.includes(check.clause) ? check : untried(check, NEEDS_ACCEPTANCE),
  );
}

function forwardChecks(
  service: ServiceUnderCheck,
  contract: Contract,
  rejectsSample: boolean,
): readonly Check[] {
  const { call, settle } = shopCalls(service, contract);
  const check = checksOn(service);
  const stepCheck = checksOn(service, ORDER_VARIANTS.length);
  const raceCheck = checksOn(service, RACES);
  const disconnectCheck = checksOn(service, DISCONNECT_AFTER_MS.length);
  const repeatWith = (overrides: Body) => async (order: TestOrder) => {
    const first = valid(await call(order));
    const second = await settle(order, overrides);
    assertRepeats(first, second);
    // A wait may end in a rejection, but not because of the repeat.
    if (first.state === 'pending' && !rejectsSample) assertState(second, 'done', 'pending');
    assertRepeats(second, await call(order, overrides));
    return requireEffects(service, order, second, 1);
  };
  const details = check('details', 'returns details that an order can show', async (order) =>
    detailsWarning(await settle(order)),
  );
  return [
    stepCheck('step', 'performs the step, waits or rejects', async (order, round) => {
      valid(await call(order, ORDER_VARIANTS[round]));
    }),
    { ...details, isAdvisory: true },
    keyRequiredCheck(service),
    check('repeat', 'returns the same response to a repeated call', repeatWith({})),
    check(
      'restore',
      'recognizes a repeat without userId, reference and metadata',
      repeatWith(contract.step.otherBody),
    ),
    raceCheck('race', `applies ${CONCURRENCY} concurrent calls once`, async (order) => {
      const responses = await Promise.all(Array.from({ length: CONCURRENCY }, () => call(order)));
      const last = await call(order);
      for (const response of responses) assertRepeats(valid(response), last);
      return requireEffects(service, order, last, 1);
    }),
    disconnectCheck(
      'given-up',
      'applies a call once if its caller disconnects',
      async (order, round) => {
        const timeoutMs = DISCONNECT_AFTER_MS[round];
        await call(order, {}, timeoutMs).catch(() => undefined);
        const response = valid(await call(order));
        await service.compensate(order, timeoutMs).catch(() => undefined);
        await requireOutcome(service.compensate(order), ...outcomesAfter(response), REPEATED);
        return requireEffects(service, order, response, 2);
      },
    ),
  ];
}

function refusalCheck(
  service: ServiceUnderCheck,
  contract: Contract,
  rejectsSample: boolean,
): Check {
  const { call, settle } = shopCalls(service, contract);
  const [overrides] = contract.step.rejectedBodies;
  const check = checksOn(service)('refusal', 'remembers a rejection', async (order) => {
    assertState(await settle(order, overrides), 'rejected');
    // The same body would be rejected anyway. Only the sample shows that the key was stored.
    const repeat = await call(order);
    if (repeat.problem !== 'idempotency-key-reused') assertState(repeat, 'rejected');
    await requireOutcome(service.compensate(order), 'voided');
  });
  return overrides !== undefined || rejectsSample ? check : withoutRefusedBody(check);
}

function compensationChecks(service: ServiceUnderCheck, contract: Contract): readonly Check[] {
  const { call, settle } = shopCalls(service, contract);
  const check = checksOn(service);
  const raceCheck = checksOn(service, RACES);
  const overtakingCheck = checksOn(service, COMPENSATE_AFTER_MS.length);
  const compensateUnder = (order: TestOrder, index: number) =>
    service.compensate({ ...order, compensationKey: `${order.compensationKey}:${index}` });
  return [
    check('undo', 'compensates once, under any key', async (order) => {
      const response = valid(await settle(order));
      const first = await requireOutcome(service.compensate(order), ...outcomesAfter(response));
      // Under the same key, a service may replay its first response.
      await requireOutcome(service.compensate(order), first, REPEATED);
      const later = first === 'voided' ? [first, REPEATED] : [REPEATED];
      await requireOutcome(compensateUnder(order, 2), ...later);
      return requireEffects(service, order, response, 2);
    }),
    raceCheck(
      'undo-race',
      `applies ${CONCURRENCY} concurrent compensations once`,
      async (order) => {
        const response = valid(await call(order));
        // Distinct keys rule out replays, so the outcomes show a second effect without a ledger.
        const outcomes = await Promise.all(
          Array.from({ length: CONCURRENCY }, (_, index) =>
            requireOutcome(compensateUnder(order, index), ...outcomesAfter(response), REPEATED),
          ),
        );
        const { length } = outcomes.filter((outcome) => outcome === 'compensated');
        assert.ok(length <= 1, `it returned "compensated" ${length} times`);
        return requireEffects(service, order, response, 2);
      },
    ),
    check('after-undo', 'blocks a step that was compensated', async (order) => {
      const response = valid(await settle(order));
      await service.compensate(order);
      await requireBlocked(order, response);
      return requireEffects(service, order, response, 2);
    }),
    check('pending-void', 'cancels a step if it waits', async (order) => {
      const response = await call(order);
      if (response.state !== 'pending') return 'a wait, because the sample order did not wait';
      await requireOutcome(service.compensate(order), ...outcomesAfter(response));
      return requireBlocked(order, response);
    }),
    tombstoneCheck(service),
    overtakingCheck(
      'overtaking',
      'leaves no effect when a step and its compensation race',
      async (order, round) => {
        const compensating = sleep(COMPENSATE_AFTER_MS[round]).then(() =>
          service.compensate(order),
        );
        const [response] = await Promise.all([call(order), compensating]);
        if (response.state !== 'voided') valid(response);
        await requireOutcome(compensating, ...outcomesAfter(response));
        await requireBlocked(order, response);
        return response.state === 'done' ? requireEffects(service, order, response, 2) : undefined;
      },
    ),
  ];

  async function requireBlocked(order: TestOrder, earlier: ShopResponse): Promise<void> {
    const late = await call(order);
    // A stored rejection blocks the key as well as a tombstone does.
    if (earlier.state === 'done' || late.state !== 'rejected') assertState(late, 'voided');
  }
}

function valid(response: ShopResponse): ShopResponse {
  assertState(response, 'done', 'pending', 'rejected');
  return response;
}

/** Only a pending step may change its state. */
function assertRepeats(first: ShopResponse, repeat: ShopResponse): void {
  if (first.state === 'done' || first.state === 'rejected') assertState(repeat, first.state);
  else valid(repeat);
  if (first.state === 'done') assertSameFields(first, repeat);
}

/** What the first compensation may return. A pending step may have finished in the meantime. */
const outcomesAfter = ({ state }: ShopResponse): string[] =>
  state === 'done' ? ['compensated'] : ['voided', 'compensated'];

/** @returns what could not be checked, if anything. */
async function requireEffects(
  service: ServiceUnderCheck,
  { orderId }: TestOrder,
  { state }: ShopResponse,
  expected: number,
): Promise<string | undefined> {
  if (state !== 'done') return `a finished step, because the sample order was ${String(state)}`;
  const count = (await service.effects(orderId))?.length;
  if (count === undefined) return NO_LEDGER;
  assert.equal(count, expected, `the ledger has ${count} entries instead of ${expected}`);
  return undefined;
}
