/**
 * Whether the 2xx of a check or a step means that it is done. Some frameworks return 200 or 201 for every POST, whatever
 * the handler has decided. Any field beyond the contract's may hold that decision, so a success has none.
 */
import type { ShopStepKind } from '../../domain/added-steps.ts';
import type { ServiceResponse } from './response.ts';

const SUCCESS_FIELDS = ['stepKey', 'details'];

const MAX_NAMED_FIELDS = 5;

const HOW_TO_WAIT = {
  check: 'a check must pass with 200 or 201, and cannot wait',
  custom: 'a step is done with 200 or 201, and waits with 202 and the status "pending"',
};

const HOW_TO_DECIDE = {
  check: 'To reject the order, return 422 order-rejected',
  custom: 'To reject the order, return 422 order-rejected. To wait, return 202',
};

/** @returns why the call is not done, without any of the body's values, or undefined if it is. */
export function flawOfVerdict(
  kind: ShopStepKind,
  key: string,
  { status, body, flaw }: ServiceResponse,
): string | undefined {
  if (body === undefined) return flaw;
  if (body['stepKey'] === undefined) return flaw ?? 'it has no "stepKey"';
  if (body['stepKey'] !== key) return 'its "stepKey" is not the Idempotency-Key';
  if (![200, 201, 203].includes(status)) return HOW_TO_WAIT[kind];
  const others = Object.keys(body).filter((name) => !SUCCESS_FIELDS.includes(name));
  if (others.length === 0) return undefined;
  return `it has ${listOf(others)}, but a success has only "stepKey" and "details". ${HOW_TO_DECIDE[kind]}`;
}

function listOf(names: readonly string[]): string {
  const named = names.slice(0, MAX_NAMED_FIELDS).map(quoted).join(', ');
  const more = names.length - MAX_NAMED_FIELDS;
  return more > 0 ? `${named} and ${more} more` : named;
}

/** The message goes into a workflow history and into Postgres, so it must not hold a service's free text. */
const quoted = (name: string): string =>
  /^[\p{L}\p{N}_$.:-]{1,64}$/u.test(name) ? `"${name}"` : 'a field with an unusual name';
