import type { FastifyBaseLogger } from 'fastify';
import { exitAfterOutput } from '../process/standard-output.ts';
import { stopTracing } from '../tracing/start.ts';
import type { HttpApp } from './app.ts';

export interface ServeOptions {
  readonly host: string;
  readonly port: number;
  /** The environment variable that sets the port. The error for a port in use names it. */
  readonly portVariable: string;
  /** Closes what the routes use, after the last request. */
  readonly close: () => Promise<void>;
  /** Ends the waiting requests. It runs at the first signal, before the server closes. */
  readonly drain?: () => void;
  /** The time from the first signal to a hard exit. */
  readonly delayMs?: number;
}

/**
 * The time from the first signal to a hard exit. It is above a step's timeout, and below an orchestrator's usual 30 s.
 */
export const SHUTDOWN_DELAY_MS = 15_000;

/**
 * Listens until the process gets a signal, then finishes the open requests and closes.
 *
 * @throws Error if the port is in use, with one line that names the variable to set.
 */
export async function serve(app: HttpApp, options: ServeOptions): Promise<void> {
  const { port, portVariable } = options;
  // For "localhost", Fastify starts a server per address, and the extra servers would lack the connection handlers.
  const host = options.host === 'localhost' ? '127.0.0.1' : options.host;
  try {
    await app.listen({ host, port });
  } catch (error) {
    await options.close();
    throw portInUse(error, host, port, portVariable);
  }
  closeOnSignal(
    app.log,
    async () => {
      options.drain?.();
      await app.close();
      await options.close();
      await stopTracing();
    },
    options.delayMs,
  );
}

/**
 * Runs `close` once, at the first signal or unexpected error, and ends the process.
 *
 * A second signal is ignored. Ctrl-C reaches the whole process group, and npm and the launcher forward it, so one
 * keypress arrives several times. `close-with-grace` is not used because it always exits at the second signal.
 *
 * @param delayMs the time from the first signal to a hard exit.
 */
function closeOnSignal(
  logger: FastifyBaseLogger,
  close: () => Promise<void>,
  delayMs = SHUTDOWN_DELAY_MS,
): void {
  let closing = false;
  const end = (exitCode: number): void => {
    if (closing) return;
    closing = true;
    setTimeout(() => {
      logger.fatal(`still busy after ${delayMs} ms: giving up`);
      exitAfterOutput(1);
    }, delayMs).unref();
    close().then(
      () => {
        logger.info('stopped');
        exitAfterOutput(exitCode);
      },
      (err: unknown) => {
        logger.fatal({ err }, 'could not stop cleanly');
        exitAfterOutput(1);
      },
    );
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      logger.info({ signal }, closing ? 'already shutting down' : 'shutting down');
      end(0);
    });
  }
  for (const event of ['uncaughtException', 'unhandledRejection'] as const) {
    process.on(event, (err: unknown) => {
      logger.fatal({ err }, 'unexpected error: shutting down');
      end(1);
    });
  }
}

function portInUse(error: unknown, host: string, port: number, variable: string): unknown {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (code !== 'EADDRINUSE') return error;
  return new Error(`${host}:${port} is in use: set ${variable} to a free port.`, { cause: error });
}
