import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  isDefiniteError,
  isVoided,
  outcomeOf,
  rejectionOf,
} from '../../platform/downstream/meaning.js';
import type { Body, ServiceResponse } from '../../platform/downstream/response.js';
import type { Contract } from './contract.js';
import { assertAsked } from './ledger-entry.js';
import { checksOn, newOrder, said } from './run-checks.js';
import type { Check } from './run-checks.js';
import type { ServiceUnderCheck } from './service.js';

/** Ten: enough for a race to be lost, and few enough for a service that is far away. */
export const AT_ONCE = 10;

/** Twenty: a service that reads before it writes gets away with most races, not with all of them. */
const RACES = 20;

/** How long after its step an undo is sent: while the step is on its way, at work, at a provider, or done. */
export const UNDO_AFTER_MS = [0, 1, 2, 4, 8, 16, 32, 64, 100];

/** When a caller hangs up: a worker does after a second at the latest, and sooner where it is stopped or killed. */
const HANG_UP_AFTER_MS = [1, 4, 16, 64, 250, 1_000];

/** Every clause that a service must keep for its step and its undo to happen once in effect. */
export function checksOf(service: ServiceUnderCheck, contract: Contract): readonly Check[] {
  const { forward, undo } = contract;
  const check = checksOn(service);
  const raceCheck = checksOn(service, RACES);
  const givenUpCheck = checksOn(service, HANG_UP_AFTER_MS.length);
  const refusalCheck = checksOn(service, forward.refusedBodies.length);
  const overtakingCheck = checksOn(service, UNDO_AFTER_MS.length);
  const requests: readonly Body[] = [{}, { ...forward.otherBody, ...forward.otherCurrency }];
  const stepCheck = checksOn(service, requests.length);
  return [
    stepCheck('step', 'performs the step and returns its key', async ({ orderId, key }, round) => {
      const instead = requests[round];
      const answer = await service.forward(key, orderId, instead);
      // Who sells in one currency may refuse the other.
      if (round > 0 && answer.status >= 400 && answer.status < 500) {
        return `a request with ${JSON.stringify(instead)}: ${said(answer)}`;
      }
      const asked: Body = { ...forward.body, ...instead };
      assert.ok(answer.isApplied, said(answer));
      const named = answer.body?.[undo.keyMember] ?? (forward.needsKey ? undefined : key);
      assert.equal(named, key, said(answer));
      for (const member of forward.repeats) {
        assert.equal(answer.body?.[member], asked[member], said(answer));
      }
      return demandEffects(orderId, 1, asked);
    }),
    check('key-required', 'rejects a call without a key', async ({ orderId }) => {
      const answer = await service.forwardWithoutKey(orderId);
      assert.equal(answer.status, 400, said(answer));
      assert.ok(answer.body?.['type'], `no problem document: ${said(answer)}`);
    }),
    check('repeat', 'returns the same response to a repeated call', async ({ orderId, key }) => {
      const first = await service.forward(key, orderId);
      const second = await service.forward(key, orderId);
      const seen = `first ${said(first)}, then ${said(second)}`;
      assert.ok(first.isApplied && second.isApplied, seen);
      for (const [name, value] of Object.entries(first.body ?? {})) {
        // A flag may mark the replay.
        if (typeof value !== 'boolean') assert.deepEqual(second.body?.[name], value, seen);
      }
      return demandEffects(orderId, 1);
    }),
    raceCheck('race', `applies ${AT_ONCE} concurrent calls once`, async ({ orderId, key }) => {
      const answers = await Promise.all(
        Array.from({ length: AT_ONCE }, () => service.forward(key, orderId)),
      );
      for (const answer of answers) assert.ok(answer.isApplied, said(answer));
      return demandEffects(orderId, 1);
    }),
    givenUpCheck(
      'given-up',
      'applies a call once if its caller disconnects and retries',
      async (of, round) => {
        const limitMs = HANG_UP_AFTER_MS[round];
        await service.forward(of.key, of.orderId, {}, limitMs).catch(() => undefined);
        const answer = await service.forward(of.key, of.orderId);
        assert.ok(answer.isApplied, said(answer));
        await demandEffects(of.orderId, 1);
        await service.undo(of.undoKey, of.orderId, of.key, limitMs).catch(() => undefined);
        const undone = service.undo(of.undoKey, of.orderId, of.key);
        await demandOutcome(undone, undo.undone, undo.alreadyUndone);
        return demandEffects(of.orderId, 2);
      },
    ),
    check('other-body', 'rejects another body under a used key', async ({ orderId, key }) => {
      await service.forward(key, orderId);
      const answer = await service.forward(key, orderId, forward.otherBody);
      assertReused(answer);
      return demandEffects(orderId, 1);
    }),
    refusalCheck('refusal', 'remembers a rejection', async ({ orderId, key, undoKey }, round) => {
      const instead = forward.refusedBodies[round];
      for (const attempt of ['first', 'repeated']) {
        const answer = await service.forward(key, orderId, instead);
        const seen = `${JSON.stringify(instead)}, ${attempt}: ${said(answer)}`;
        assert.ok(rejectionOf(answer), seen);
        assert.equal(answer.problem, forward.refusal ?? answer.problem, seen);
      }
      // The refused body would be refused anew: only another one tells whether the key is remembered.
      const answer = await service.forward(key, orderId);
      assertReused(answer);
      await demandOutcome(service.undo(undoKey, orderId, key), 'voided');
      return demandEffects(orderId, 0);
    }),
    check('undo', 'compensates once, under any key', async ({ orderId, key, undoKey }) => {
      await service.forward(key, orderId);
      await demandOutcome(service.undo(undoKey, orderId, key), undo.undone);
      // To repeat the first answer under its key is as good.
      await demandOutcome(service.undo(undoKey, orderId, key), undo.alreadyUndone, undo.undone);
      await demandOutcome(service.undo(`${undoKey}:2`, orderId, key), undo.alreadyUndone);
      return demandEffects(orderId, 2);
    }),
    raceCheck('undo-race', `applies ${AT_ONCE} concurrent compensations once`, async (of) => {
      await service.forward(of.key, of.orderId);
      const answers = await Promise.all(
        Array.from({ length: AT_ONCE }, () => service.undo(of.undoKey, of.orderId, of.key)),
      );
      const first = answers.filter((answer) => outcomeOf(answer) === undo.undone);
      const later = answers.filter((answer) => outcomeOf(answer) === undo.alreadyUndone);
      // A service that repeats its first answer under one undo key is as good.
      assert.equal(
        first.length + later.length,
        AT_ONCE,
        [...new Set(answers.map(said))].join('; '),
      );
      return demandEffects(of.orderId, 2);
    }),
    check('after-undo', 'blocks a step that was compensated', async ({ orderId, key, undoKey }) => {
      await service.forward(key, orderId);
      await service.undo(undoKey, orderId, key);
      await demandVoided(service.forward(key, orderId));
      return demandEffects(orderId, 2);
    }),
    check('tombstone', 'blocks a step that arrives after its compensation', async (of) => {
      await demandOutcome(service.undo(of.undoKey, of.orderId, of.key), 'voided');
      await demandVoided(service.forward(of.key, of.orderId));
      await demandOutcome(service.undo(of.undoKey, of.orderId, of.key), 'voided');
    }),
    overtakingCheck(
      'overtaking',
      'leaves no effect when a step and its compensation race',
      async ({ orderId, key, undoKey }, round) => {
        const [step, undone] = await Promise.all([
          service.forward(key, orderId),
          sleep(UNDO_AFTER_MS[round]).then(() => service.undo(undoKey, orderId, key)),
        ]);
        // A step that came first has its 201, and was undone all the same: a void would have left it.
        if (!step.isApplied) assertVoided(step);
        const isVoid = !step.isApplied && outcomeOf(undone) === 'voided';
        const seen = `step: ${said(step)}; compensation: ${said(undone)}`;
        assert.equal(outcomeOf(undone), isVoid ? 'voided' : undo.undone, seen);
        await demandVoided(service.forward(key, orderId));
        return isVoid ? demandVoidOnly(orderId) : demandEffects(orderId, 2);
      },
    ),
  ];

  async function demandOutcome(
    answering: Promise<ServiceResponse>,
    ...good: string[]
  ): Promise<void> {
    const answer = await answering;
    assert.ok(good.includes(String(outcomeOf(answer))), said(answer));
  }

  async function demandVoided(answering: Promise<ServiceResponse>): Promise<void> {
    assertVoided(await answering);
  }

  async function demandEffects(
    orderId: string,
    expected: number,
    asked: Body = forward.body,
  ): Promise<string | undefined> {
    const effects = await service.effects(orderId);
    if (effects === undefined) return 'the effects, because the service has no ledger';
    const { length } = effects;
    assert.equal(length, expected, `the ledger has ${length} entries instead of ${expected}`);
    const [missing] = effects.flatMap((line) => assertAsked(line, asked));
    return missing && `the amounts, because a ledger entry has no ${missing}`;
  }

  /** Some ledgers have a line for an undo that found nothing, others none: one that nobody raced with tells. */
  async function demandVoidOnly(orderId: string): Promise<void> {
    const alone = newOrder();
    await service.undo(alone.undoKey, alone.orderId, alone.key);
    const [left, expected] = [await service.effects(orderId), await service.effects(alone.orderId)];
    assert.equal(
      left?.length,
      expected?.length,
      `a voided step left the ledger entries ${JSON.stringify(left)}`,
    );
  }
}

export function assertReused(answer: ServiceResponse): void {
  const seen = [answer.status, answer.problem, isDefiniteError(answer)];
  assert.deepEqual(seen, [409, 'idempotency-key-reused', true], said(answer));
}

export function assertVoided(answer: ServiceResponse): void {
  assert.ok(isVoided(answer), said(answer));
}
