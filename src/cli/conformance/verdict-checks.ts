/** The clauses of a service in ORDER_CHECKS. It need not store keys, so each call only has to return a verdict. */
import type { Body } from '../../platform/downstream/response.ts';
import { CONCURRENCY } from './checks.ts';
import type { Contract } from './contract.ts';
import { newOrder } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';
import {
  assertState,
  detailsWarning,
  ORDER_VARIANTS,
  shopCalls,
  withoutRefusedBody,
} from './shop-calls.ts';
import type { ShopResponse } from './shop-calls.ts';

export function verdictChecks(service: ServiceUnderCheck, contract: Contract): readonly Check[] {
  const { call } = shopCalls(service, contract);
  const { otherBody: lostFields, rejectedBodies } = contract.step;
  let hasRejected = false;
  const refusal = check('refusal', 'rejects with 422 order-rejected', async (order) => {
    assertState(await call(order, rejectedBodies[0]), 'rejected');
  });
  const details = check('details', 'returns details that an order can show', async (order) =>
    detailsWarning(await call(order)),
  );
  return [
    check('step', 'passes or rejects an order, and does not wait', async () => {
      const verdicts = await Promise.all(
        ORDER_VARIANTS.map((fields) => verdict(newOrder(service.keyName), fields)),
      );
      if (verdicts.some(({ state }) => state === 'done')) return undefined;
      return 'an order that passes, which needs a --step-body that the service accepts';
    }),
    check('repeat', 'decides a repeated call', async (order) => {
      await verdict(order);
      await verdict(order);
    }),
    check('race', `decides ${CONCURRENCY} concurrent calls`, async (order) => {
      await Promise.all(Array.from({ length: CONCURRENCY }, () => verdict(order)));
    }),
    check('restore', 'decides a repeat without userId, reference and metadata', async (order) => {
      await verdict(order);
      await verdict(order, lostFields);
    }),
    rejectedBodies.length > 0 ? refusal : withoutRefusedBody(refusal, () => hasRejected),
    { ...details, isAdvisory: true },
  ];

  /** Unlike `checksOn`, it sends no compensation. */
  function check(
    clause: string,
    promises: string,
    attempt: (order: TestOrder) => Promise<string | undefined>,
  ): Check {
    return { clause, promises, rounds: 1, run: () => attempt(newOrder(service.keyName)) };
  }

  async function verdict(order: TestOrder, overrides?: Body): Promise<ShopResponse> {
    const response = await call(order, overrides);
    assertState(response, 'done', 'rejected');
    hasRejected ||= response.state === 'rejected';
    return response;
  }
}
