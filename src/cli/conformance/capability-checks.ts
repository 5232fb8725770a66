/** The clauses of the services' optional capabilities. docs/downstream.md lists them. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { outcomeOf } from '../../platform/downstream/meaning.ts';
import type { Body, ServiceResponse } from '../../platform/downstream/response.ts';
import type { PaymentCapability } from '../../platform/config/payment-config.ts';
import { changeChecks } from './change-checks.ts';
import { assertReused, assertVoided, CONCURRENCY, COMPENSATE_AFTER_MS } from './checks.ts';
import type { Contract } from './contract.ts';
import { assertFields, assertOutcome, assertRejected, paymentCalls } from './payment-calls.ts';
import type { Calls } from './payment-calls.ts';
import { returnChecks } from './return-checks.ts';
import type { Capability } from './request.ts';
import { checksOn } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';

type ChecksOf = (
  service: ServiceUnderCheck,
  calls: Calls,
  capabilities: readonly PaymentCapability[],
) => Check[];

const CHECKS = {
  pending: pendingChecks,
  capture: captureChecks,
  refunds: refundChecks,
  changes: changeChecks,
};

/** Each round of a race costs a charge and ten calls at the provider. */
const RACES = 3;

export function capabilityChecksOf(
  service: ServiceUnderCheck,
  contract: Contract,
  capabilities: readonly Capability[],
): readonly Check[] {
  const calls = paymentCalls(service, contract);
  const ofPayment = capabilities.filter((one) => one !== 'returns');
  return capabilities.flatMap((capability) => {
    if (capability === 'returns') return returnChecks(service, contract);
    const checksOf: ChecksOf = CHECKS[capability];
    return checksOf(service, calls, ofPayment);
  });
}

function pendingChecks(service: ServiceUnderCheck, calls: Calls): Check[] {
  const check = checksOn(service);
  return [
    check('pending', 'reports a pending payment, and its action on request', async (order) => {
      for (const response of [await calls.chargePending(order), await calls.chargePending(order)]) {
        assertFields(response, 202, { chargeKey: order.key, status: 'pending' });
        const isClean = !/nextAction|client_?secret/i.test(JSON.stringify(response.json));
        assert.ok(isClean, 'the 202 contains the action, which must not reach a workflow history');
      }
      const { state, nextAction } = await calls.read(order);
      const { type, url, clientSecret } = Object(nextAction) as Body;
      const action = type === 'redirect' ? url : type === 'client_secret' && clientSecret;
      assert.equal(state, 'pending', `its state is ${String(state)}`);
      assert.equal(typeof action, 'string', 'it has no nextAction with a url or a clientSecret');
      return calls.requireEntries(order, []);
    }),
    check('pending-void', 'cancels a pending payment', async (order) => {
      assertFields(await calls.chargePending(order), 202, {});
      assertOutcome(await service.compensate(order), 'voided');
      assertVoided(await calls.chargePending(order));
      const { state, nextAction } = await calls.read(order);
      assert.equal(state, 'voided', `its state is ${String(state)}`);
      assert.ok(!nextAction, 'it still has a nextAction');
      return calls.requireEntries(order, []);
    }),
  ];
}

function captureChecks(service: ServiceUnderCheck, calls: Calls): Check[] {
  const check = checksOn(service);
  const raceCheck = checksOn(service, RACES);
  const overtakingCheck = checksOn(service, COMPENSATE_AFTER_MS.length);
  const { amount } = calls;
  const [authorized, charged] = [`authorize ${amount}`, `charge ${amount}`];
  const refunded = [authorized, charged, `refund ${amount}`];
  const authorize = async (order: TestOrder): Promise<void> =>
    assertFields(
      await calls.authorize(order),
      201,
      { chargeKey: order.key, amount },
      '/authorizations',
    );
  return [
    check('authorize', 'places one authorization and charges nothing', async (order) => {
      await concurrently(() => authorize(order));
      const { state } = await calls.read(order);
      assert.equal(state, 'authorized', `its state is ${String(state)}`);
      return calls.requireEntries(order, [authorized]);
    }),
    raceCheck('capture', 'captures an authorization once, under any key', async (order) => {
      await authorize(order);
      for (const response of await concurrently((index) => calls.capture(order, index % 2))) {
        assertFields(response, 201, { chargeKey: order.key, amount }, '/capture');
      }
      await calls.requireEntries(order, [authorized, charged]);
      assertOutcome(await service.compensate(order), 'refunded');
      return calls.requireEntries(order, refunded);
    }),
    check(
      'capture-void',
      'cancels an authorization, which then cannot be captured',
      async (order) => {
        await authorize(order);
        assertOutcome(await service.compensate(order), 'voided');
        assertVoided(await calls.capture(order));
        assertVoided(await calls.authorize(order));
        return calls.requireEntries(order, [authorized]);
      },
    ),
    check('no-hold', 'declines a capture without an authorization', async (order) => {
      assertRejected(await calls.capture(order), 'payment-declined');
      return calls.requireEntries(order, []);
    }),
    overtakingCheck(
      'capture-race',
      'keeps no money when capture and compensation race',
      async (order, round) => {
        await authorize(order);
        const [capture, compensation] = await Promise.all([
          calls.capture(order),
          sleep(COMPENSATE_AFTER_MS[round]).then(() => service.compensate(order)),
        ]);
        if (capture.status !== 201) assertVoided(capture);
        const isVoid = capture.status !== 201 && outcomeOf(compensation) === 'voided';
        assertOutcome(compensation, isVoid ? 'voided' : 'refunded');
        return calls.requireEntries(order, isVoid ? [authorized] : refunded);
      },
    ),
  ];
}

function refundChecks(service: ServiceUnderCheck, calls: Calls): Check[] {
  const check = checksOn(service);
  const raceCheck = checksOn(service, RACES);
  const { amount } = calls;
  // Three of these fit into the charge, and four do not.
  const part = Math.floor(amount / 4) + 1;
  const [charged, partly] = [`charge ${amount}`, `refund ${part}`];
  const assertRefunded = (response: ServiceResponse): void =>
    assertFields(response, 201, { amount: part, status: 'succeeded' }, '/refunds');
  return [
    raceCheck('refund', 'makes a partial refund once per key', async (order) => {
      await calls.charge(order);
      (await concurrently(() => calls.refund(order, part))).forEach(assertRefunded);
      assertReused(await calls.refund(order, part + 1));
      return calls.requireEntries(order, [charged, partly]);
    }),
    raceCheck('refund-limit', 'never refunds more than was charged', async (order) => {
      await calls.charge(order);
      const responses = await concurrently((index) => calls.refund(order, part, index));
      const failed = responses.filter(({ status }) => status !== 201);
      for (const response of failed) assertRejected(response, 'refund-failed');
      const count = CONCURRENCY - failed.length;
      assert.equal(count, 3, `${count} refunds of ${part} succeeded on a charge of ${amount}`);
      return calls.requireEntries(order, [charged, partly, partly, partly]);
    }),
    check('refund-early', 'remembers a refund that failed', async (order) => {
      assertRejected(await calls.refund(order, part), 'refund-failed');
      await calls.charge(order);
      assertRejected(await calls.refund(order, part), 'refund-failed');
      return calls.requireEntries(order, [charged]);
    }),
    check('refund-rest', 'compensates only what remains of a charge', async (order) => {
      await calls.charge(order);
      assertRefunded(await calls.refund(order, part));
      assertOutcome(await service.compensate(order), 'refunded');
      assertRejected(await calls.refund(order, part, 1), 'refund-failed');
      return calls.requireEntries(order, [charged, partly, `refund ${amount - part}`]);
    }),
  ];
}

const concurrently = <T>(call: (index: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: CONCURRENCY }, (_, index) => call(index)));
