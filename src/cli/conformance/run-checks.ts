import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { outcomeOf } from '../../platform/downstream/meaning.ts';
import type { ServiceResponse } from '../../platform/downstream/response.ts';
import { reasonOf } from '../../util/reason-of.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';

/** The check of one clause of the contract. It uses its own orders. */
export interface Check {
  /** The clause's name in docs/downstream.md. */
  readonly clause: string;
  readonly promises: string;
  /** How many orders it runs on. 0 if the clause cannot be tried. */
  readonly rounds: number;
  /** The reason to report if `rounds` is 0. */
  readonly whyUntried?: string;
  /** Whether the text that `run` returns is a warning instead. */
  readonly isAdvisory?: boolean;
  /** Returns a warning, once all checks have run. A warning does not change the exit code. */
  readonly warning?: () => string | undefined;
  /** @returns what could not be checked, if anything. @throws Error that describes the violation. */
  readonly run: () => Promise<string | undefined>;
}

export const NO_LEDGER = 'the effects, because the service has no ledger';

/** Resolves with a string if something could not be checked. */
type Attempt = (order: TestOrder, round: number) => Promise<unknown>;

/**
 * Returns a factory for checks. Each round uses a new order, and compensates it at the end. If that fails, the clause
 * fails too, so that the report names the order that is still charged.
 */
export function checksOn(service: ServiceUnderCheck, rounds = 1) {
  return (clause: string, promises: string, attempt: Attempt): Check => ({
    clause,
    promises,
    rounds,
    run: async () => {
      const unchecked = new Set<string>();
      for (let round = 0; round < rounds; round += 1) {
        const order = newOrder(service.keyName);
        const broken: string[] = [];
        await attempt(order, round).then(
          (what) => typeof what === 'string' && unchecked.add(what),
          (error: unknown) => broken.push(messageOf(error)),
        );
        await cleanUp(order).catch((error: unknown) =>
          broken.push(`not compensated: ${messageOf(error)}`),
        );
        if (broken.length > 0) throw new Error(`${order.orderId}: ${broken.join('; ')}`);
      }
      return unchecked.size > 0 ? [...unchecked].join('; ') : undefined;
    },
  });

  async function cleanUp(order: TestOrder): Promise<void> {
    const response = await service.compensate({
      ...order,
      compensationKey: `${order.compensationKey}:end`,
    });
    assert.ok(outcomeOf(response), textOf(response));
  }
}

export function newOrder(keyName = 'step'): TestOrder {
  const orderId = `CHECK-${randomUUID()}`;
  return { orderId, key: `${orderId}:${keyName}`, compensationKey: `${orderId}:comp:${keyName}` };
}

export const untried = (check: Check, whyUntried: string): Check => ({
  ...check,
  rounds: 0,
  whyUntried,
});

export const textOf = ({ status, excerpt }: ServiceResponse): string =>
  `it returned ${status} ${excerpt()}`;

/** `--json` prints this, so scripts depend on its field names. */
export interface Finding {
  readonly clause: string;
  readonly promises: string;
  /** Null if the clause was not tried. */
  readonly isKept: boolean | null;
  /** The violation, or what could not be checked, or why the clause was not tried. */
  readonly seen?: string;
}

/** Runs the checks one at a time, so that the concurrent calls of one do not disturb the next. */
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

async function resultOf(check: Check): Promise<Pick<Finding, 'isKept' | 'seen'>> {
  const { rounds, run, isAdvisory, whyUntried = 'not tried: it needs a --refused-body' } = check;
  if (rounds === 0) return { isKept: null, seen: whyUntried };
  try {
    const note = await run();
    if (note === undefined) return { isKept: true };
    return { isKept: true, seen: `${isAdvisory ? 'warning' : 'not checked'}: ${note}` };
  } catch (error) {
    return { isKept: false, seen: messageOf(error) };
  }
}

/** Returns only the first line, because `assert` appends a diff. */
export const messageOf = (error: unknown): string => reasonOf(error).replace(/\n.*/s, '');
