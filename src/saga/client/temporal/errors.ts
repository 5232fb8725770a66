/** Classifies the errors of calls to Temporal. */
import { isGrpcServiceError, NamespaceNotFoundError, ServiceError } from '@temporalio/client';

/** Codes of `google.rpc.Code`. */
const DEADLINE_EXCEEDED = 4;
const NOT_FOUND = 5;

/** INVALID_ARGUMENT and OUT_OF_RANGE: the request itself is wrong. */
const CALLER_ERRORS: ReadonlySet<number> = new Set([3, 11]);

/** Temporal did not respond in time. The call may still take effect. */
export class TemporalTimeout extends Error {
  constructor(limitMs: number) {
    super(`Temporal gave no answer within ${limitMs} ms.`);
    this.name = 'TemporalTimeout';
  }
}

/** Temporal is down or too slow. The same call may succeed later. */
export class EngineUnavailable extends Error {
  constructor(cause: unknown) {
    super('Temporal gave no usable response in time.', { cause });
    this.name = 'EngineUnavailable';
  }
}

export const isEngineUnavailable = (error: unknown): boolean =>
  error instanceof EngineUnavailable || isTransient(error);

/** Whether Temporal returned NOT_FOUND. The SDK wraps that error for some calls only. */
export const isUnknownToTemporal = (error: unknown): boolean =>
  grpcErrorOf(error)?.code === NOT_FOUND;

export const isPastDeadline = (error: unknown): boolean =>
  grpcErrorOf(error)?.code === DEADLINE_EXCEEDED;

/**
 * Returns the gRPC error of a failed call, whether or not the SDK has wrapped it. Undefined for any other error.
 * Read its text from `message`, because a native connection leaves `details` empty.
 */
export function grpcErrorOf(
  error: unknown,
): (Error & { readonly code: number; readonly details: string }) | undefined {
  // A native connection's own error also passes for the wrapper, because the two classes have one name.
  if (isGrpcServiceError(error)) return error;
  return error instanceof ServiceError && isGrpcServiceError(error.cause) ? error.cause : undefined;
}

export function isTransient(error: unknown): boolean {
  if (error instanceof TemporalTimeout || error instanceof NamespaceNotFoundError) return true;
  const cause = grpcErrorOf(error);
  if (cause === undefined) return false;
  // The server rejects a new search attribute until its caches have it.
  return !CALLER_ERRORS.has(cause.code) || /search attribute/i.test(cause.message);
}
