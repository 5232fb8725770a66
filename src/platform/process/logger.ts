import { pino, stdSerializers } from 'pino';
import type { DestinationStream, Logger } from 'pino';
import { standardOutput } from './standard-output.ts';
import { traceIds } from '../tracing/tracing.ts';

/**
 * Writes one JSON line per event, by default to standard output. Tokens, idempotency keys and bodies are redacted in
 * case a caller logs them by accident.
 */
export function createLogger(
  processName: string,
  level: string,
  destination: DestinationStream = standardOutput(),
): Logger {
  const options = {
    name: `order-saga ${processName}`,
    level,
    mixin: traceIds,
    serializers: { err: errorForLog, error: errorForLog },
    redact: {
      paths: ['*.authorization', '*["idempotency-key"]', 'req.headers', 'body'],
      censor: '[redacted]',
    },
  };
  return pino(options, destination);
}

/**
 * Logs only an error's type, message, stack and code. A driver's other fields may hold a whole row, with its key and
 * user.
 */
function errorForLog(error: unknown): unknown {
  // Under a debugger, a workflow's error comes from the sandbox as it is.
  if (!(error instanceof Error || Error.isError(error))) return error;
  const { type, message, stack, code } = stdSerializers.err(error);
  return { type, message, stack, ...(typeof code === 'string' && { code }) };
}
