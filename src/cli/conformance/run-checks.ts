import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { outcomeOf } from '../../platform/downstream/meaning.js';
import type { ServiceResponse } from '../../platform/downstream/response.js';
import { reasonOf } from '../../saga/common/index.js';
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

export interface Finding {
  readonly clause: string;
  readonly promises: string;
  /** Null where it was not tried. */
  readonly isKept: boolean | null;
  /** What was seen instead; where the clause is kept, what was not looked at, if anything; why it was not tried. */
  readonly seen?: string;
}

/** Tries one clause after the other: a race that one makes must not disturb the next. */
export async function runChecks(
  checks: readonly Check[],
  onFinding: (finding: Finding) => void = () => undefined,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  for (const check of checks) {
    const { clause, promises } = check;
    const finding = { clause, promises, ...(await resultOf(check)) };
    findings.push(finding);
    onFinding(finding);
  }
  return findings;
}

async function resultOf({ rounds, run }: Check): Promise<Pick<Finding, 'isKept' | 'seen'>> {
  if (rounds === 0) return { isKept: null, seen: 'not tried: it needs a --refused-body' };
  try {
    const notSeen = await run();
    return { isKept: true, ...(notSeen !== undefined && { seen: `not checked: ${notSeen}` }) };
  } catch (error) {
    return { isKept: false, seen: messageOf(error) };
  }
}

/** Only the first line, because `assert` appends a diff. */
export const messageOf = (error: unknown): string => reasonOf(error).replace(/\n.*/s, '');
