import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  isDefiniteError,
  isVoided,
  outcomeOf,
  rejectionOf,
} from '../../platform/downstream/meaning.ts';
import type { Body, ServiceResponse } from '../../platform/downstream/response.ts';
import type { Contract } from './contract.ts';
import { assertEntryMatches } from './ledger-entry.ts';
import { checksOn, newOrder, NO_LEDGER, textOf } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';

/** This many concurrent calls expose a race, and do not overload a remote service. */
export const CONCURRENCY = 10;

/** A service that reads before it writes passes most races, so each race is repeated. */
export const RACES = 20;

/** Delays between a step and its compensation. They catch the step in transit, running, at a provider, or done. */
export const COMPENSATE_AFTER_MS = [0, 1, 2, 4, 8, 16, 32, 64, 100];

/** A worker disconnects after one second at most, and sooner if it is stopped or killed. */
export const DISCONNECT_AFTER_MS = [1, 4, 16, 64, 250, 1_000];

const REJECTIONS = ['payment-declined', 'out-of-stock', 'order-rejected'];

/** The clauses that make a step and its compensation take effect exactly once. */
export function checksOf(service: ServiceUnderCheck, contract: Contract): readonly Check[] {
  const { step, compensation } = contract;
  const check = checksOn(service);
  const raceCheck = checksOn(service, RACES);
  const disconnectCheck = checksOn(service, DISCONNECT_AFTER_MS.length);
  const rejectionCheck = checksOn(service, step.rejectedBodies.length);
  const overtakingCheck = checksOn(service, COMPENSATE_AFTER_MS.length);
  const requests: readonly Body[] = [{}, { ...step.otherBody, ...step.otherCurrency }];
  const stepCheck = checksOn(service, requests.length);
  return [
    stepCheck('step', 'performs the step and returns its key', async (order, round) => {
      const overrides = requests[round];
      const response = await service.step(order, overrides);
      // A service that supports only one currency may reject the other.
      if (round > 0 && response.status >= 400 && response.status < 500) {
        return `a request with ${JSON.stringify(overrides)}: ${textOf(response)}`;
      }
      const expectedBody: Body = { ...step.body, ...overrides };
      assert.ok(response.isApplied, textOf(response));
      const returnedKey =
        response.body?.[compensation.keyField] ?? (step.needsKey ? undefined : order.key);
      assert.equal(returnedKey, order.key, textOf(response));
      for (const field of step.echoedFields) {
        assert.equal(response.body?.[field], expectedBody[field], textOf(response));
      }
      return requireEffects(order, 1, expectedBody);
    }),
    keyRequiredCheck(service),
    check('repeat', 'returns the same response to a repeated call', async (order) => {
      const first = await service.step(order);
      const second = await service.step(order);
      const seen = `first ${textOf(first)}, then ${textOf(second)}`;
      assert.ok(first.isApplied && second.isApplied, seen);
      assertSameFields(first, second);
      return requireEffects(order, 1);
    }),
    raceCheck('race', `applies ${CONCURRENCY} concurrent calls once`, async (order) => {
      const responses = await Promise.all(
        Array.from({ length: CONCURRENCY }, () => service.step(order)),
      );
      for (const response of responses) assert.ok(response.isApplied, textOf(response));
      return requireEffects(order, 1);
    }),
    disconnectCheck(
      'given-up',
      'applies a call once if its caller disconnects and retries',
      async (order, round) => {
        const timeoutMs = DISCONNECT_AFTER_MS[round];
        await service.step(order, {}, timeoutMs).catch(() => undefined);
        const response = await service.step(order);
        assert.ok(response.isApplied, textOf(response));
        await requireEffects(order, 1);
        await service.compensate(order, timeoutMs).catch(() => undefined);
        const compensating = service.compensate(order);
        await requireOutcome(compensating, compensation.outcome, compensation.repeatOutcome);
        return requireEffects(order, 2);
      },
    ),
    check('other-body', 'rejects another body under a used key', async (order) => {
      await service.step(order);
      const response = await service.step(order, step.otherBody);
      assertReused(response);
      return requireEffects(order, 1);
    }),
    ...(step.extraFields ? [extraFieldsCheck(step.extraFields)] : []),
    rejectionCheck('refusal', 'remembers a rejection', async (order, round) => {
      const overrides = step.rejectedBodies[round];
      for (const attempt of ['first', 'repeated']) {
        const response = await service.step(order, overrides);
        const seen = `${JSON.stringify(overrides)}, ${attempt}: ${textOf(response)}`;
        assert.ok(rejectionOf(response), seen);
        assert.equal(response.problem, step.rejectionProblem ?? response.problem, seen);
      }
      // The same body would be rejected anyway. Only a different one shows that the key was stored.
      const response = await service.step(order);
      assertReused(response);
      await requireOutcome(service.compensate(order), 'voided');
      return requireEffects(order, 0);
    }),
    check('undo', 'compensates once, under any key', async (order) => {
      await service.step(order);
      await requireOutcome(service.compensate(order), compensation.outcome);
      // Under the same key, a service may replay its first response.
      await requireOutcome(
        service.compensate(order),
        compensation.repeatOutcome,
        compensation.outcome,
      );
      await requireOutcome(
        service.compensate({ ...order, compensationKey: `${order.compensationKey}:2` }),
        compensation.repeatOutcome,
      );
      return requireEffects(order, 2);
    }),
    raceCheck(
      'undo-race',
      `applies ${CONCURRENCY} concurrent compensations once`,
      async (order) => {
        await service.step(order);
        const responses = await Promise.all(
          Array.from({ length: CONCURRENCY }, () => service.compensate(order)),
        );
        const first = responses.filter((response) => outcomeOf(response) === compensation.outcome);
        const later = responses.filter(
          (response) => outcomeOf(response) === compensation.repeatOutcome,
        );
        // Under the same key, a service may replay its first response.
        assert.equal(
          first.length + later.length,
          CONCURRENCY,
          [...new Set(responses.map(textOf))].join('; '),
        );
        return requireEffects(order, 2);
      },
    ),
    check('after-undo', 'blocks a step that was compensated', async (order) => {
      await service.step(order);
      await service.compensate(order);
      await requireVoided(service.step(order));
      return requireEffects(order, 2);
    }),
    tombstoneCheck(service),
    overtakingCheck(
      'overtaking',
      'leaves no effect when a step and its compensation race',
      async (order, round) => {
        const [applied, compensated] = await Promise.all([
          service.step(order),
          sleep(COMPENSATE_AFTER_MS[round]).then(() => service.compensate(order)),
        ]);
        // If the step won, the compensation must reverse it. `voided` would leave its effect in place.
        if (!applied.isApplied) assertVoided(applied);
        const isVoid = !applied.isApplied && outcomeOf(compensated) === 'voided';
        const seen = `step: ${textOf(applied)}; compensation: ${textOf(compensated)}`;
        assert.equal(outcomeOf(compensated), isVoid ? 'voided' : compensation.outcome, seen);
        await requireVoided(service.step(order));
        return isVoid ? requireNoEffect(order) : requireEffects(order, 2);
      },
    ),
  ];

  /** The second round repeats a call that has taken effect without the fields, as an open order's may have. */
  function extraFieldsCheck(fields: Body): Check {
    const promises = 'ignores the fields that it does not know';
    return checksOn(service, 2)('extra-fields', promises, async (order, round) => {
      const isRepeat = round > 0;
      if (isRepeat) await service.step(order);
      const response = await service.step(order, fields);
      const call = isRepeat ? 'a repeat that adds' : 'a call with';
      assert.ok(response.isApplied, `${call} ${JSON.stringify(fields)}: ${textOf(response)}`);
      return requireEffects(order, 1);
    });
  }

  async function requireEffects(
    { orderId }: TestOrder,
    expected: number,
    expectedBody: Body = step.body,
  ): Promise<string | undefined> {
    const effects = await service.effects(orderId);
    if (effects === undefined) return NO_LEDGER;
    const { length } = effects;
    assert.equal(length, expected, `the ledger has ${length} entries instead of ${expected}`);
    const [missing] = effects.flatMap((entry) => assertEntryMatches(entry, expectedBody));
    return missing && `the amounts, because a ledger entry has no ${missing}`;
  }

  /** Only some ledgers record a compensation that found no step, so this compares with an order that had no race. */
  async function requireNoEffect({ orderId }: TestOrder): Promise<void> {
    const alone = newOrder();
    await service.compensate(alone);
    const [left, expected] = [await service.effects(orderId), await service.effects(alone.orderId)];
    assert.equal(
      left?.length,
      expected?.length,
      `a voided step left the ledger entries ${JSON.stringify(left)}`,
    );
  }
}

export function keyRequiredCheck(service: ServiceUnderCheck): Check {
  return checksOn(service)('key-required', 'rejects a call without a key', async (order) => {
    const response = await service.stepWithoutKey(order);
    // The worker always sends a key, so a framework's own error will do. A rejection shows that the call was handled.
    const isRefused =
      [400, 422, 428].includes(response.status) && !REJECTIONS.includes(response.problem ?? '');
    assert.ok(isRefused, `expected 400 or 422 for the missing key, but ${textOf(response)}`);
  });
}

export function tombstoneCheck(service: ServiceUnderCheck): Check {
  const check = checksOn(service);
  return check('tombstone', 'blocks a step that arrives after its compensation', async (order) => {
    await requireOutcome(service.compensate(order), 'voided');
    await requireVoided(service.step(order));
    await requireOutcome(service.compensate(order), 'voided');
  });
}

/** @returns the outcome of a compensation, which must be one of those accepted. */
export async function requireOutcome(
  responding: Promise<ServiceResponse>,
  ...accepted: string[]
): Promise<string> {
  const response = await responding;
  const outcome = String(outcomeOf(response));
  assert.ok(accepted.includes(outcome), `${textOf(response)} instead of ${accepted.join(' or ')}`);
  return outcome;
}

async function requireVoided(responding: Promise<ServiceResponse>): Promise<void> {
  assertVoided(await responding);
}

export function assertSameFields(first: ServiceResponse, repeat: ServiceResponse): void {
  const seen = `first ${textOf(first)}, then ${textOf(repeat)}`;
  for (const [name, value] of Object.entries(first.body ?? {})) {
    // A flag may mark the replay.
    if (typeof value !== 'boolean') assert.deepEqual(repeat.body?.[name], value, seen);
  }
}

export function assertReused(response: ServiceResponse): void {
  const seen = [response.status, response.problem, isDefiniteError(response)];
  assert.deepEqual(seen, [409, 'idempotency-key-reused', true], textOf(response));
}

export function assertVoided(response: ServiceResponse): void {
  assert.ok(isVoided(response), textOf(response));
}
