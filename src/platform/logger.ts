import { fstatSync, writeSync } from 'node:fs';
import { pino, stdSerializers } from 'pino';
import type { DestinationStream, Logger } from 'pino';
import { traceIds } from './tracing/tracing.js';

const STDOUT = 1;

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

/** The buffer for a slow reader of a pipe. Lines beyond it are dropped. */
const MAX_WAITING_BYTES = 1_000_000;

/**
 * A destination for standard output that never blocks or crashes the process. The reader of a pipe may stall, so pino
 * writes to a pipe asynchronously. A file's disk may be full or a terminal closed, and pino would then hang, because
 * sonic-boom 4 retries the flush of a fatal line forever. So those get synchronous writes, and a line that fails is
 * dropped.
 */
function standardOutput(): DestinationStream {
  const kind = fstatSync(STDOUT);
  if (kind.isFIFO() || kind.isSocket()) {
    const pipe = pino.destination({ fd: STDOUT, sync: false, maxLength: MAX_WAITING_BYTES });
    pipe.on('error', () => undefined);
    return pipe;
  }
  let isTorn = false;
  return {
    write: (line) => {
      try {
        const text = Buffer.from(isTorn ? `\n${line}` : line);
        isTorn = writeSync(STDOUT, text) < text.length;
      } catch {
        isTorn = true;
      }
    },
  };
}

/**
 * Logs only an error's type, message, stack and code. A driver's other fields may hold a whole row, with its key and
 * user.
 */
function errorForLog(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const { type, message, stack, code } = stdSerializers.err(error);
  return { type, message, stack, ...(typeof code === 'string' && { code }) };
}
