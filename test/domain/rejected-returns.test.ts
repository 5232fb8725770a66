import assert from 'node:assert/strict';
import { withoutUnits } from '../../src/domain/items.ts';
import { rejectedReturnsOf } from '../../src/domain/rejected-returns.ts';

const minute = (nth: number) => new Date(nth * 60_000);

const cups = (refundId: string, quantity: number, createdAt: number, rejectedAt?: number) => ({
  refundId,
  items: [{ sku: 'CUP', quantity }],
  createdAt: minute(createdAt),
  rejectedAt: rejectedAt === undefined ? undefined : minute(rejectedAt),
});

const failed = (refundId: string, replacedBy?: string, isWithdrawn = false, amount = 1) => ({
  refund: { amount },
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

type Of = Parameters<typeof rejectedReturnsOf>;

const OTHER_MONEY = { ...act('withdraw', 'a', 3), action: 'decide', inAdditionTo: ['b'] } as const;

const CASES: Record<string, [Of[0], Of[1], Of[2], Record<string, number>]> = {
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
  'a withdrawn replacement of a part leaves them with the rest': [
    [cups('a', 1, 1, 2), cups('b', 1, 3, 4)],
    [failed('a', 'b', false, 2), failed('b', undefined, true)],
    [act('withdraw', 'b', 5)],
    { a: 1 },
  ],
  'other money returns other cups': [
    [cups('a', 1, 1, 2), cups('b', 1, 3)],
    [],
    [OTHER_MONEY],
    { a: 1 },
  ],
  'other money takes them if no others are left': [
    [cups('a', 2, 1, 2), cups('b', 3, 3)],
    [],
    [OTHER_MONEY],
    { a: 1 },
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

describe('the cups of rejected returns, in an order of four:', () => {
  for (const [name, [returns, failures, actions, expected]] of Object.entries(CASES)) {
    it(name, () => {
      const returned = returns
        .filter(({ rejectedAt }) => !rejectedAt)
        .flatMap(({ items }) => items);
      const returnable = withoutUnits([{ sku: 'CUP', quantity: 4 }], returned);

      const waiting = rejectedReturnsOf(returns, failures, actions, returnable);

      assert.deepEqual(
        Object.fromEntries(waiting.map(({ refundId, items }) => [refundId, items[0]?.quantity])),
        expected,
      );
    });
  }
});
