/** Finds a service that passes its health check, but fails the calls of open orders. */
import { readFailingCalls } from '../../orders/store/open-work.ts';
import type { FailingOrder } from '../../orders/store/open-work.ts';
import { shellWord } from '../../util/shell-word.ts';
import { plain } from '../terminal.ts';
import { check, fail, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import type { Databases } from './databases.ts';

/** With fewer orders, the cause may lie in an order and not in the service. */
const LEAST_ORDERS = 3;

/** In a busy shop, a few calls are always between a failed attempt and a retry that will succeed. */
const LEAST_MS = 10_000;

/** One line for each service with failing calls, or one line that says that there is none. */
export async function callChecks(databases: Databases): Promise<readonly Check[]> {
  let calls: readonly FailingOrder[] = [];
  const read = await check('calls', 'See "schema of orders".', async () => {
    calls = await databases.readOrders((_reader, pool) => readFailingCalls(pool));
    return ok('none is failing for an open order');
  });
  if (calls.length === 0) return [read];
  return [...new Set(calls.map(serviceOf))].map((service) => ({
    name: `calls of ${service}`,
    ...resultOf(calls.filter((call) => serviceOf(call) === service)),
  }));
}

const serviceOf = ({ step }: FailingOrder): string => (step === 'capture' ? 'payment' : step);

function resultOf(calls: readonly FailingOrder[]): Result {
  const { orderId, error } = calls.at(-1) ?? { orderId: '', error: '' };
  const orders = `${calls.length} open ${calls.length === 1 ? 'order' : 'orders'}`;
  const detail = `fail for ${orders}; last error, of ${orderId}: ${plain(error)}`;
  const steps = new Set(calls.filter((call) => !call.isCompensation).map(({ step }) => step));
  const todo = [
    'Fix the service, or its URL or token. Each order resumes at its next attempt.',
    ...[...steps].map(
      (step) => `If that will take long: npx order-saga cancel --all ${shellWord(step)}`,
    ),
  ].join(' ');
  const certain = calls.filter((call) => !mayBePendingRefund(call));
  if (certain.length >= LEAST_ORDERS && certain.some(hasLasted)) return fail(detail, todo);
  return warn(detail, `If this lasts, see why: npx order-saga explain ${orderId}`);
}

/** The payment service returns 503 to a compensation for as long as the provider keeps its refund pending. */
const mayBePendingRefund = ({ step, isCompensation, error }: FailingOrder): boolean =>
  step === 'payment' && isCompensation && error.includes(' returned 503 ');

const hasLasted = ({ startedAt = '' }: FailingOrder): boolean =>
  Date.now() - Date.parse(startedAt) >= LEAST_MS;
