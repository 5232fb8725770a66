import { isGrpcServiceError, ServiceError } from '@temporalio/client';

/** What gRPC says of a failed call, whether or not the client has wrapped it; undefined where it says nothing. */
export function grpcErrorOf(
  error: unknown,
): (Error & { readonly code: number; readonly details: string }) | undefined {
  const cause = error instanceof ServiceError ? error.cause : error;
  return isGrpcServiceError(cause) ? cause : undefined;
}

/** gRPC's NOT_FOUND. */
const NOT_FOUND = 5;

/** Whether Temporal does not know what was asked for: the client wraps that for some calls, and not for others. */
export const isUnknownToTemporal = (error: unknown): boolean =>
  grpcErrorOf(error)?.code === NOT_FOUND;
