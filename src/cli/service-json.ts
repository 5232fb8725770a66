import { callService } from '../platform/downstream/client.ts';
import type { ServiceCall } from '../platform/downstream/client.ts';
import { summaryOf } from '../platform/downstream/meaning.ts';
import type { Service } from '../platform/downstream/service.ts';

/** Generous, because a user would rather wait than run the command again. */
export const CALL_TIMEOUT_MS = 10_000;

/** @returns the JSON of a successful response, or undefined for a 404. @throws Error for any other response. */
export async function callForJson(service: Service, call: ServiceCall): Promise<unknown> {
  const response = await callService(service, call, AbortSignal.timeout(CALL_TIMEOUT_MS));
  if (response.status === 404) return undefined;
  if (response.status < 300) return response.json ?? null;
  throw new Error(`${service.url}${call.path} returned ${summaryOf(response)}.`);
}
