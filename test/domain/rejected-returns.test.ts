import assert from 'node:assert/strict';
import { rejectedReturnsOf } from '../../src/domain/rejected-returns.ts';

const minute = (nth: number) => new Date(nth * 60_000);

const cups = (refundId: string, quantity: number, createdAt: number, rejectedAt?: number) => ({
  refundId,
  items: [{ sku: 'CUP', quantity }],
  createdAt: minute(createdAt),
  rejectedAt: rejectedAt === undefined ? undefined : minute(rejectedAt),
});

const failed = (refundId: string, replacedBy?: string, isWithdrawn = false) => ({
  refundId,
  isWithdrawn,
  replacedBy: replacedBy ? [{ id: replacedBy, amount: 1 }] : [],
});

const act = (action: 'withdraw' | 'acknowledge', refundId: string, at: number) => ({
  action,
  refundId,
  who: 'ada',
  why: 'seen',
  at: minute(at).toISOString(),
});

type Facts = Parameters<typeof rejectedReturnsOf>;

const CASES: Record<string, [...Facts, Record<string, number>]> = {
  'a later restock takes them first': [[cups('a', 2, 1, 2), cups('b', 1, 3)], [], [], { a: 1 }],
  'a restock from before the rejection has other cups': [
    [cups('a', 1, 1, 3), cups('b', 1, 2)],
    [],
    [],
    { a: 1 },
  ],
  'a rejected repeat has them in its turn': [
    [cups('a', 1, 1, 2), cups('b', 1, 3, 4)],
    [],
    [],
    { b: 1 },
  ],
  'a replacement takes those of its own debt': [
    [cups('a', 1, 1, 3), cups('b', 1, 2, 4), cups('c', 1, 5)],
    [failed('a'), failed('b', 'c')],
    [],
    { a: 1 },
  ],
  'a withdrawn replacement gives them back to the order': [
    [cups('a', 1, 1, 2), cups('b', 1, 3, 4)],
    [failed('a', 'b'), failed('b', undefined, true)],
    [act('withdraw', 'b', 5)],
    {},
  ],
  'a withdrawn repeat leaves them with the first request': [
    [cups('a', 1, 1, 2), cups('b', 1, 3, 4)],
    [failed('a'), failed('b', undefined, true)],
    [act('withdraw', 'b', 5)],
    { a: 1 },
  ],
  'an acknowledgement does not pass an earlier restock on to another return': [
    [cups('a', 2, 1, 3), cups('b', 1, 2, 4), cups('c', 1, 5)],
    [],
    [act('acknowledge', 'a', 6)],
    { b: 1 },
  ],
};

describe('the cups of rejected returns:', () => {
  for (const [name, [returns, failures, actions, expected]] of Object.entries(CASES)) {
    it(name, () => {
      const waiting = rejectedReturnsOf(returns, failures, actions);

      assert.deepEqual(
        Object.fromEntries(waiting.map(({ refundId, items }) => [refundId, items[0]?.quantity])),
        expected,
      );
    });
  }
});
