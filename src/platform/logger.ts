import { fstatSync, writeSync } from 'node:fs';
import { pino, stdSerializers } from 'pino';
import type { DestinationStream, Logger } from 'pino';
import { traceIds } from './tracing/tracing.js';

const STDOUT = 1;

/**
 * One JSON line an event, on standard output unless told otherwise. Tokens, keys and bodies are not logged, nor let
 * through by accident.
 */
export function createLogger(
  role: string,
  level: string,
  destination: DestinationStream = standardOutput(),
): Logger {
  const options = {
    name: `order-saga ${role}`,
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

/** 1 MB of lines wait for the reader of a pipe; what comes beyond is lost. */
const MAX_WAITING_BYTES = 1_000_000;

/**
 * Standard output, which may fail. The reader of a pipe may stand still, so pino writes to one from another thread.
 * The disk of a file may be full and a terminal gone, and pino would then stop the role: its flush of a fatal line
 * tries for ever (sonic-boom 4). So there each line is written at once, and lost where it can't be.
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

/** Of an error what tells its kind: a driver's further members may hold a whole row, key and user included. */
function errorForLog(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const { type, message, stack, code } = stdSerializers.err(error);
  return { type, message, stack, ...(typeof code === 'string' && { code }) };
}
