import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { DefaultLogger, makeTelemetryFilterString, Runtime } from '@temporalio/worker';
import { temporaryFolder } from './cleanup.ts';
import { startTemporal } from '../../src/launcher/temporal/server.ts';
import type { TemporalServer } from '../../src/launcher/temporal/server.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { bugIn } from '../../src/platform/temporal/logged-bugs.ts';
import { reportBug } from './bugs.ts';
import { temporalCli } from './temporal-cli.ts';

/** Makes the dev server skip time, for the workflows that are started with it: see `time-skipping.ts`. */
const TIME_SKIPPING = [
  'frontend.WorkflowTimeSkippingEnabled=true',
  // At its default of a second, every skip costs a second.
  'history.timerProcessorMaxTimeShift="1ms"',
];

/** Updates visibility at once, and deletes a closed workflow without waiting for the queue's next checkpoint. */
const PROMPT = [
  'history.visibilityProcessorMaxPollRPS=2000',
  'history.transferProcessorEnsureCloseBeforeDelete=false',
];

/** Priority and fairness hold within a partition, and each poll picks its partition at random. */
const ONE_PARTITION = [
  'matching.numTaskqueueReadPartitions=1',
  'matching.numTaskqueueWritePartitions=1',
];

const errorLog = new DefaultLogger('ERROR');

Runtime.install({
  // The worker's warnings would bury the test report, so they are only searched for bugs.
  logger: new DefaultLogger('WARN', ({ level, message, meta = {} }) => {
    errorLog.log(level, message, meta);
    const bug = bugIn(message, meta);
    if (bug !== undefined) reportBug(bug);
  }),
  telemetryOptions: {
    logging: { forward: {}, filter: makeTelemetryFilterString({ core: 'WARN', other: 'ERROR' }) },
  },
  // `cleanup.ts` ends the process.
  shutdownSignals: [],
});

let starting: Promise<TemporalServer> | undefined;
let folder: string | undefined;

/**
 * The one Temporal dev server of this test run, in memory, started at the first call. It is real: search
 * attributes, updates and schedules work, and time runs, except in workflows started through `timeSkippingConnection`.
 */
export async function sharedTemporal(): Promise<{ readonly address: string }> {
  starting ??= start();
  return { address: (await starting).address };
}

export async function stopTemporal(): Promise<void> {
  await (await starting?.catch(() => undefined))?.stop();
  if (folder !== undefined) await rm(folder, { recursive: true, force: true });
}

async function start(): Promise<TemporalServer> {
  folder = temporaryFolder('temporal');
  const { path } = await temporalCli();
  return startTemporal({
    cliPath: path,
    port: await freePort(),
    namespace: 'default',
    logFile: join(folder, 'temporal.log'),
    dynamicConfig: [...TIME_SKIPPING, ...PROMPT, ...ONE_PARTITION],
    // Trades memory for CPU, which the tests are short of.
    env: { HOME: folder, GOGC: '400' },
  });
}
