import type { FastifyBaseLogger } from 'fastify';
import { reasonOf } from '../saga/common/index.js';
import { configOfProcess } from './config.js';
import type { Config } from './config.js';
import { createLogger } from './logger.js';
import { startTracing } from './tracing/start.js';

/** Runs a role as this process. What it throws ends it with one readable line, not a stack: its cause is outside. */
export async function runRole(
  role: string,
  run: (config: Config, logger: FastifyBaseLogger) => Promise<void>,
): Promise<void> {
  const config = configOfProcess();
  const logger = createLogger(role, config.logLevel);
  // Node would print warnings, such as pg's about sslmode, as plain text.
  process.removeAllListeners('warning').on('warning', (err) => logger.warn({ err }, err.name));
  try {
    // Before anything is built that is traced.
    await startTracing(role, config, logger);
    await run(config, logger);
  } catch (error) {
    process.stderr.write(`${reasonOf(error)}\n`);
    process.exit(1);
  }
}
