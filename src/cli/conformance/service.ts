import { setTimeout as sleep } from 'node:timers/promises';
import { callService } from '../../platform/downstream/client.ts';
import type { ServiceCall } from '../../platform/downstream/client.ts';
import {
  contradictionIn,
  isApplied,
  isDefiniteError,
  summaryOf,
} from '../../platform/downstream/meaning.ts';
import type { Body, ServiceResponse } from '../../platform/downstream/response.ts';
import type { Service } from '../../platform/downstream/service.ts';
import type { Contract } from './contract.ts';

/** The worker would treat any slower call as having an unknown outcome. */
const CALL_TIMEOUT_MS = 30_000;

/** Applies if the response has no `Retry-After`. */
const RETRY_AFTER_MS = 250;

/** The worker retries these until an operator has fixed the credentials. The check does not wait for that. */
const NEEDS_OPERATOR = new Set([401, 403, 407]);

export interface TestOrder {
  readonly orderId: string;
  readonly key: string;
  readonly compensationKey: string;
}

export interface StepResponse extends ServiceResponse {
  readonly isApplied: boolean;
}

/** Reads a forward call's response as the worker does. @throws Error for a success that contradicts itself. */
export function stepResponseOf(
  response: ServiceResponse,
  call: { readonly path: string; readonly key: string; readonly body: Body },
  { checksState }: Contract['step'],
): StepResponse {
  if (checksState) assertConsistent(response, call);
  return { ...response, isApplied: isApplied(response, call) };
}

export function assertConsistent(response: ServiceResponse, call: { readonly path: string }): void {
  const flaw = contradictionIn(response, call);
  if (flaw !== undefined)
    throw new Error(`its ${response.status} does not confirm the call, because ${flaw}`);
}

export type ServiceUnderCheck = ReturnType<typeof createCaller>;

/**
 * Makes a saga's calls to one service, and retries transient errors and 202 responses.
 *
 * @param patienceMs how long the service may delay an outcome. Only the waits between attempts count, so a slow machine
 * fails no check.
 */
export function createCaller(service: Service, contract: Contract, patienceMs: number) {
  const { step, compensation, ledgerPath } = contract;
  return {
    patienceMs,
    keyName: contract.keyName,
    /** @param overrides replace fields of the contract's body. @param timeoutMs when the caller disconnects. */
    async step(
      { key, orderId }: TestOrder,
      overrides: Body = {},
      timeoutMs?: number,
    ): Promise<StepResponse> {
      const call = { path: step.path, key, body: { orderId, ...step.body, ...overrides } };
      const response = await untilDefinite({ method: 'POST', ...call }, timeoutMs);
      return stepResponseOf(response, call, step);
    },
    compensate({ compensationKey: key, orderId, key: stepKey }: TestOrder, timeoutMs?: number) {
      const body = { orderId, [compensation.keyField]: stepKey };
      return untilDefinite({ method: 'POST', path: compensation.path, key, body }, timeoutMs);
    },
    call: (call: ServiceCall) => untilDefinite(call),
    /** Returns a 202 instead of retrying it. */
    callAllowingPending: (call: ServiceCall, timeoutMs?: number) =>
      untilDefinite(
        call,
        timeoutMs,
        (response) => response.status !== 202 && isTransient(response),
      ),
    /** One attempt, without a key. */
    stepWithoutKey: ({ orderId }: TestOrder) =>
      send(service, { method: 'POST', path: step.path, body: { orderId, ...step.body } }),
    /** An order's ledger entries, one per effect. Undefined if the service has no ledger. */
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
    timeoutMs?: number,
    isRetried = isTransient,
  ): Promise<ServiceResponse> {
    let leftMs = patienceMs;
    for (;;) {
      const response = await send(service, call, timeoutMs);
      if (!isRetried(response) || leftMs <= 0) return response;
      const { retryAfterMs } = response;
      const waitMs = Math.min(retryAfterMs > 0 ? retryAfterMs : RETRY_AFTER_MS, leftMs);
      await sleep(waitMs);
      leftMs -= waitMs;
    }
  }
}

function isTransient(response: ServiceResponse): boolean {
  const { status } = response;
  if (status < 400) return status === 202;
  return !NEEDS_OPERATOR.has(status) && !isDefiniteError(response);
}

export const send = (
  service: Service,
  call: ServiceCall,
  timeoutMs = CALL_TIMEOUT_MS,
): Promise<ServiceResponse> => callService(service, call, AbortSignal.timeout(timeoutMs));
