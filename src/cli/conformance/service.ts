import { setTimeout as sleep } from 'node:timers/promises';
import { callService } from '../../platform/downstream/client.js';
import type { ServiceCall } from '../../platform/downstream/client.js';
import { isApplied, isDefiniteError, summaryOf } from '../../platform/downstream/meaning.js';
import type { Body, ServiceResponse } from '../../platform/downstream/response.js';
import type { Service } from '../../platform/downstream/service.js';
import type { Contract } from './contract.js';

/** 30 s: slower than this, every attempt of a worker would count as unknown. */
const CALL_TIMEOUT_MS = 30_000;

/** 250 ms between two attempts, where the service asks for no other time. */
const REPEAT_AFTER_MS = 250;

/** The worker retries these until an operator has fixed the credentials. The check does not wait for that. */
const NEEDS_OPERATOR = new Set([401, 403, 407]);

export interface StepResponse extends ServiceResponse {
  readonly isApplied: boolean;
}

export type ServiceUnderCheck = ReturnType<typeof callerOf>;

/**
 * The calls that a saga makes, to one service. An error that may pass, and a 202, is retried.
 *
 * @param patienceMs how long the service may put off an outcome. Only waits count, so a slow machine fails no check.
 */
export function callerOf(service: Service, contract: Contract, patienceMs: number) {
  const { forward, undo, ledgerPath } = contract;
  return {
    /** @param instead what the request has in place of the contract's. @param limitMs when the caller hangs up. */
    async forward(
      key: string,
      orderId: string,
      instead: Body = {},
      limitMs?: number,
    ): Promise<StepResponse> {
      const call = { path: forward.path, key, body: { orderId, ...forward.body, ...instead } };
      const response = await untilDefinite({ method: 'POST', ...call }, limitMs);
      return { ...response, isApplied: isApplied(response, call) };
    },
    undo(key: string, orderId: string, forwardKey: string, limitMs?: number) {
      const body = { orderId, [undo.keyMember]: forwardKey };
      return untilDefinite({ method: 'POST', path: undo.path, key, body }, limitMs);
    },
    call: (call: ServiceCall) => untilDefinite(call),
    /** Returns a 202 instead of retrying it. */
    callAllowingPending: (call: ServiceCall) =>
      untilDefinite(call, undefined, (response) => response.status !== 202 && mayPass(response)),
    /** One attempt, without a key. */
    forwardWithoutKey: (orderId: string) =>
      send(service, { method: 'POST', path: forward.path, body: { orderId, ...forward.body } }),
    /** The ledger's lines for an order, one an effect; undefined where there is no ledger to look at. */
    async effects(orderId: string): Promise<readonly unknown[] | undefined> {
      if (ledgerPath === undefined) return undefined;
      const path = `${ledgerPath}?orderId=${encodeURIComponent(orderId)}`;
      const response = await untilDefinite({ method: 'GET', path });
      if (Array.isArray(response.json)) return response.json as readonly unknown[];
      throw new Error(
        `${ledgerPath} must return a JSON array, but it returned ${summaryOf(response)}`,
      );
    },
  };

  async function untilDefinite(
    call: ServiceCall,
    limitMs?: number,
    isRetried = mayPass,
  ): Promise<ServiceResponse> {
    let leftMs = patienceMs;
    for (;;) {
      const response = await send(service, call, limitMs);
      if (!isRetried(response) || leftMs <= 0) return response;
      const { retryAfterMs } = response;
      const waitMs = Math.min(retryAfterMs > 0 ? retryAfterMs : REPEAT_AFTER_MS, leftMs);
      await sleep(waitMs);
      leftMs -= waitMs;
    }
  }
}

function mayPass(response: ServiceResponse): boolean {
  const { status } = response;
  if (status < 400) return status === 202;
  return !NEEDS_OPERATOR.has(status) && !isDefiniteError(response);
}

export const send = (
  service: Service,
  call: ServiceCall,
  limitMs = CALL_TIMEOUT_MS,
): Promise<ServiceResponse> => callService(service, call, AbortSignal.timeout(limitMs));
