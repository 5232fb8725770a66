/** The calls and assertions that the checks of a service in ORDER_CHECKS or ORDER_STEPS share. */
import assert from 'node:assert/strict';
import { SHOP_FIELD_FLAWS } from '../../platform/downstream/details.ts';
import { isAccepted, isVoided, rejectionOf } from '../../platform/downstream/meaning.ts';
import type { Body, ServiceResponse } from '../../platform/downstream/response.ts';
import { flawOfVerdict } from '../../platform/downstream/verdict.ts';
import type { Contract } from './contract.ts';
import { textOf, untried } from './run-checks.ts';
import type { Check } from './run-checks.ts';
import type { ServiceUnderCheck, TestOrder } from './service.ts';

/** The sample, and an order that was placed without the optional fields. */
export const ORDER_VARIANTS: readonly Body[] = [{}, { reference: null, metadata: {} }];

const NO_REJECTION =
  'the service has rejected no order in this run. Test one with --refused-body, to see that it returns 422 order-rejected';

/** Marks the clause about rejections as not tried, with a warning unless another clause has seen one. */
export const withoutRefusedBody = (refusal: Check, hasRejected = (): boolean => false): Check => ({
  ...untried(refusal, 'not checked: it needs a --refused-body'),
  warning: () => (hasRejected() ? undefined : NO_REJECTION),
});

const STATES = {
  done: '200 or 201 with its stepKey',
  pending: '202 with its stepKey and the status "pending"',
  rejected: '422 order-rejected',
  voided: '409 step-voided',
};

type State = keyof typeof STATES;

export interface ShopResponse extends ServiceResponse {
  /** The step's state, as the worker reads it. Undefined for a response outside the contract. */
  readonly state: State | undefined;
  /** Why a 2xx is not done. */
  readonly flaw: string | undefined;
}

export function shopCalls(service: ServiceUnderCheck, { step, shopService = 'custom' }: Contract) {
  const through =
    (post: ServiceUnderCheck['callAllowingPending']) =>
    async (
      { key, orderId }: TestOrder,
      overrides: Body = {},
      timeoutMs?: number,
    ): Promise<ShopResponse> => {
      const body = { orderId, ...step.body, ...overrides };
      const response = await post({ method: 'POST', path: step.path, key, body }, timeoutMs);
      const flaw = response.status < 300 ? flawOfVerdict(shopService, key, response) : undefined;
      return { ...response, flaw, state: stateOf(response, key, flaw) };
    };
  return {
    call: through(service.callAllowingPending),
    /** Repeats a pending call until the patience runs out. */
    settle: through(service.call),
  };
}

function stateOf(
  response: ServiceResponse,
  key: string,
  flaw: string | undefined,
): State | undefined {
  if (rejectionOf(response) === 'order-rejected') return 'rejected';
  if (isVoided(response)) return 'voided';
  if (isAccepted(response) && response.body?.['stepKey'] === key) return 'pending';
  return response.status < 300 && flaw === undefined ? 'done' : undefined;
}

export function assertState(response: ShopResponse, ...accepted: readonly State[]): void {
  const expected = accepted.map((state) => STATES[state]).join(', or ');
  const why = response.state === undefined && response.flaw ? ` (${response.flaw})` : '';
  assert.ok(
    accepted.some((state) => state === response.state),
    `expected ${expected}, but ${textOf(response)}${why}`,
  );
}

/** @returns a warning if the worker would drop the response's details. */
export function detailsWarning({ state, body }: ShopResponse): string | undefined {
  if (state !== 'done') return undefined;
  const flaw = SHOP_FIELD_FLAWS.details(body?.['details'] ?? {});
  return flaw && `the worker drops these details, because the value ${flaw}`;
}
