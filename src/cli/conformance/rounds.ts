import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { outcomeOf } from '../../platform/downstream/meaning.js';
import type { ServiceResponse } from '../../platform/downstream/response.js';
import { messageOf } from './message-of.js';
import type { ServiceUnderCheck } from './service.js';

/** One clause of the contract, tried on orders of its own. */
export interface Check {
  /** As docs/downstream.md names it. */
  readonly clause: string;
  readonly promises: string;
  /** How many orders it is tried on: none where no request is known that it is about. */
  readonly rounds: number;
  /** @returns what was not looked at, where something was not. @throws Error that says what was seen instead. */
  readonly run: () => Promise<string | undefined>;
}

export interface OrderOfCheck {
  readonly orderId: string;
  readonly key: string;
  readonly undoKey: string;
}

/** Resolves with what was not looked at; with nothing where all was. */
type Attempt = (order: OrderOfCheck, round: number) => Promise<unknown>;

/**
 * Each round of a check runs on an order that no other knows, and undoes it in the end. Where that fails, the clause
 * does: the order that stays charged has to be named.
 */
export function checksOn(service: ServiceUnderCheck, rounds = 1) {
  return (clause: string, promises: string, attempt: Attempt): Check => ({
    clause,
    promises,
    rounds,
    run: async () => {
      const notSeen = new Set<string>();
      for (let round = 0; round < rounds; round += 1) {
        const order = newOrder();
        const broken: string[] = [];
        await attempt(order, round).then(
          (what) => typeof what === 'string' && notSeen.add(what),
          (error: unknown) => broken.push(messageOf(error)),
        );
        await undoLast(order).catch((error: unknown) =>
          broken.push(`not compensated: ${messageOf(error)}`),
        );
        if (broken.length > 0) throw new Error(`${order.orderId}: ${broken.join('; ')}`);
      }
      return notSeen.size > 0 ? [...notSeen].join('; ') : undefined;
    },
  });

  async function undoLast({ orderId, key, undoKey }: OrderOfCheck): Promise<void> {
    const answer = await service.undo(`${undoKey}:end`, orderId, key);
    assert.ok(outcomeOf(answer), said(answer));
  }
}

export function newOrder(): OrderOfCheck {
  const orderId = `CHECK-${randomUUID()}`;
  return { orderId, key: `${orderId}:step`, undoKey: `${orderId}:comp:step` };
}

export const said = ({ status, excerpt }: ServiceResponse): string =>
  `it returned ${status} ${excerpt()}`;
