import type { FastifyBaseLogger } from 'fastify';
import { reasonOf } from '../../util/reason-of.ts';
import { configOfProcess } from '../config/config.ts';
import type { Config } from '../config/config.ts';
import { allowSlowHandshakes } from './handshake.ts';
import { createLogger } from './logger.ts';
import { requireNamedProvider } from '../config/payment-config.ts';
import { urlWarnings } from '../postgres/url.ts';
import { startTracing } from '../tracing/start.ts';

/**
 * Sets up configuration, logging and tracing, and runs a process's main function. An error exits with one line and no
 * stack trace, because its cause is usually in the environment.
 */
export async function runProcess(
  name: string,
  run: (config: Config, logger: FastifyBaseLogger) => Promise<void>,
): Promise<void> {
  allowSlowHandshakes();
  const config = configOfProcess(name);
  const logger = createLogger(name, config.logLevel);
  // Node would print warnings, such as pg's about sslmode, as plain text.
  process.removeAllListeners('warning').on('warning', (err) => logger.warn({ err }, err.name));
  for (const ignored of urlWarnings(config)) logger.warn(ignored);
  try {
    if (name !== 'inventory') requireNamedProvider(config.payments);
    // Tracing must start before anything that it instruments is created.
    await startTracing(name, config, logger);
    await run(config, logger);
  } catch (error) {
    process.stderr.write(`${reasonOf(error)}\n`);
    process.exit(1);
  }
}
