import type { NextAction } from '../../domain/payment.js';
import { callService } from './client.js';
import { factsOf, summaryOf } from './meaning.js';
import type { Body } from './response.js';
import type { Service } from './service.js';

/** A client waits for the response, and the service may ask its provider. */
const TIMEOUT_MS = 5_000;

export interface ChargeStatus {
  readonly isPending: boolean;
  readonly nextAction: NextAction | null;
  /** By downstream key, the failure code of each refund that has failed. */
  readonly failedRefunds: ReadonlyMap<unknown, string | undefined>;
}

/** Asks the payment service for the current state of a charge. @returns undefined if it has none. @throws Error */
export async function readCharge(
  payment: Service,
  chargeKey: string,
): Promise<ChargeStatus | undefined> {
  const call = { method: 'GET', path: `/charges/${encodeURIComponent(chargeKey)}` } as const;
  const response = await callService(payment, call, AbortSignal.timeout(TIMEOUT_MS));
  if (response.status === 404) return undefined;
  if (response.status !== 200) throw new Error(`${call.path} returned ${summaryOf(response)}`);
  const { state = 'pending', nextAction, refunds } = response.body ?? {};
  const failed = [refunds]
    .flat()
    .map((refund) => Object(refund) as Body)
    .filter(({ status }) => status === 'failed');
  return {
    isPending: state === 'pending',
    nextAction: state === 'pending' ? toNextAction(Object(nextAction) as Body) : null,
    failedRefunds: new Map(failed.map((one) => [one['refundKey'], factsOf(one).failureCode])),
  };
}

function toNextAction({ type, url, clientSecret }: Body): NextAction | null {
  if (type === 'redirect' && typeof url === 'string' && /^https?:\/\//i.test(url))
    return { type, url };
  return type === 'client_secret' && typeof clientSecret === 'string'
    ? { type, clientSecret }
    : null;
}
