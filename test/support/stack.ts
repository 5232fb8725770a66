import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import type pg from 'pg';
import { freePort } from '../../src/platform/http/free-port.ts';
import { isUnknownToTemporal } from '../../src/saga/client/temporal/errors.ts';
import type { ProcessName } from '../../src/launcher/stack-file.ts';
import { createNamespace } from '../e2e/cluster/namespace.ts';
import { loseWorkflow } from './background.ts';
import { built, ROOT } from './build.ts';
import { folderOf, pidsOf, stackEnvironment, stackOf } from './launched-stack.ts';
import { openPool } from './postgres.ts';
import { startProcess } from './process.ts';
import type { TestProcess } from './process.ts';
import { until } from './until.ts';
import { apiClient, forgetDocument, isUp, probe } from './wire.ts';
import type { ApiClient, ServiceProbe } from './wire.ts';

export type { ServiceProbe, WireResponse } from './wire.ts';

export interface RunningStack extends ApiClient {
  readonly env: Readonly<Record<string, string>>;
  readonly payment: ServiceProbe;
  readonly inventory: ServiceProbe;
  readonly temporal: Client;
  /** The database of the API and the worker. */
  readonly ordersPool: pg.Pool;
  readonly pid: (name: ProcessName) => Promise<number>;
  readonly log: (name: ProcessName) => Promise<string>;
  /** What the launcher has printed since its last start. */
  readonly output: () => string;
  /** Kills a process, and waits until the launcher has restarted it. */
  readonly kill: (name: ProcessName) => Promise<void>;
  /** Kills a process, and acts before the launcher restarts it. */
  readonly whileDown: <T>(name: ProcessName, act: () => Promise<T>) => Promise<T>;
  /** Acts while the Temporal server is paused. Its port accepts connections, but nothing responds. */
  readonly whileTemporalIsSuspended: <T>(act: () => Promise<T>) => Promise<T>;
  /** Kills the launcher and everything it started, at once. */
  readonly killAll: () => Promise<void>;
  /** Starts what was killed or stopped again, on the same data. */
  readonly startAgain: () => Promise<void>;
  /** Stops the stack gracefully, acts on its data, and starts it again. */
  readonly whileStopped: (act: () => Promise<void>) => Promise<void>;
  /** Stops the stack gracefully and starts the current build on its data. */
  readonly upgrade: () => Promise<void>;
  /** Deletes Temporal's data, and restarts the server. */
  readonly loseTemporal: () => Promise<void>;
  /** Deletes an open workflow while the worker is paused, so that the reconciler never sees it as terminated. */
  readonly loseWorkflow: (workflowId: string) => Promise<void>;
  /** Starts one more API process beside the stack's, with settings of its own. @returns its base address. */
  readonly startApi: (settings?: Readonly<Record<string, string>>) => Promise<string>;
  /** Starts one more worker beside the stack's, until it prints a text. @returns its output. */
  readonly startWorker: (
    settings: Readonly<Record<string, string>>,
    text: string,
    /** What to do then, before it is stopped. */
    act?: () => Promise<void>,
  ) => Promise<string>;
  readonly stop: () => Promise<void>;
}

/** The maximum, so that tests get final responses on a busy machine too. */
const LONG_WAIT = { WAIT_SECONDS: '60' };

let running: RunningStack | undefined;
/** The settings of the running stack, if test files share it. */
let sharedSettings: object | undefined;
let secondApi: Promise<string> | undefined;

const SHARED = {
  // `demo-token` is public, so it does not work with a proxy's headers.
  API_KEYS: 'demo:demo-token,other:other-token,hostile:hostile-token,demo:proxied-token',
  OPERATOR_KEYS: 'ops:ops-token',
  SPLIT_ROLES: 'off',
};

const SHORT_TIMEOUTS = {
  STEP_TIMEOUT_MS: '1000',
  STEP_DEADLINE_MS: '60000',
  ATTENTION_AFTER_SECONDS: '5',
  RECONCILE_INTERVAL_SECONDS: '1',
};

/** The stack of `npm start`, API and worker in one, with two more tenants, for tests that break nothing. */
export const sharedStack = (): Promise<RunningStack> => share(SHARED);

/**
 * A stack that retries a call after a second, asks for an operator after five, and reconciles each second. Its
 * processes may be killed, as they come back. Its step deadline is long, so a slow machine cancels no order.
 */
export const shortTimeoutStack = (): Promise<RunningStack> => share(SHORT_TIMEOUTS);

async function share(settings: Readonly<Record<string, string>>): Promise<RunningStack> {
  if (running !== undefined && sharedSettings === settings) return running;
  const stack = await startStack(settings);
  sharedSettings = settings;
  return stack;
}

/** A second API for that stack, whose orders give up on a step after five seconds. */
export async function shortDeadlineClient(
  stack: RunningStack,
): Promise<Pick<RunningStack, 'post'>> {
  secondApi ??= stack.startApi({ ...SHORT_TIMEOUTS, STEP_DEADLINE_MS: '5000' });
  const api = await secondApi;
  return { post: (body, options = {}) => stack.post(body, { ...options, api }) };
}

export async function stopStack(): Promise<void> {
  await running?.stop();
}

/**
 * Starts the whole stack as `npm start` does, by default with a separate API and worker, on free ports and a folder
 * of its own. Stops the previous stack first, so that two never compete for the machine.
 *
 * @param root the folder of the build to start.
 * @param node the program that runs that build.
 */
export async function startStack(
  settings: Readonly<Record<string, string>> = {},
  root = ROOT,
  node = process.execPath,
): Promise<RunningStack> {
  await stopStack();
  await built();
  const base = await stackEnvironment();
  const env: Record<string, string> = {
    SPLIT_ROLES: 'on',
    ...LONG_WAIT,
    ...base,
    ...(await clusterEnvironment()),
    ...settings,
  };
  const apiUrl = `http://127.0.0.1:${env['PORT'] ?? ''}`;
  const extra: TestProcess[] = [];
  let launcher = await launch(env, apiUrl, root, node);
  const connection = Connection.lazy({
    address: env['TEMPORAL_ADDRESS'] ?? `127.0.0.1:${env['TEMPORAL_PORT'] ?? ''}`,
  });

  const ordersPool = openPool((await stackOf(base.DATA_DIR)).env['DATABASE_URL'] ?? '', { max: 2 });

  const stack: RunningStack = {
    env,
    ordersPool,
    payment: probe(`http://127.0.0.1:${env['PAYMENT_PORT'] ?? ''}`),
    inventory: probe(`http://127.0.0.1:${env['INVENTORY_PORT'] ?? ''}`),
    temporal: new Client({ connection, namespace: env['TEMPORAL_NAMESPACE'] ?? 'default' }),
    ...apiClient(apiUrl),
    pid: async (name) => {
      const { roles } = await stackOf(base.DATA_DIR);
      const pid = roles[name]?.pid ?? (name === 'temporal' ? clusterPid() : undefined);
      assert.ok(pid !== undefined, `${name} has no process`);
      return pid;
    },
    log: (name) => {
      const isInApp = env['SPLIT_ROLES'] === 'off' && (name === 'api' || name === 'worker');
      return readFile(join(base.DATA_DIR, 'logs', `${isInApp ? 'app' : name}.log`), 'utf8');
    },
    output: () => launcher.output(),
    kill: async (name) => {
      const pid = await stack.pid(name);
      process.kill(pid, 'SIGKILL');
      await until(async () => (await stack.pid(name)) !== pid);
    },
    whileDown: async (name, act) => {
      const pid = await stack.pid(name);
      const { launcher: parent } = await stackOf(base.DATA_DIR);
      return whileSuspended(parent.pid, () => {
        process.kill(pid, 'SIGKILL');
        return act();
      });
    },
    whileTemporalIsSuspended: async (act) => whileSuspended(await stack.pid('temporal'), act),
    killAll: async () => {
      // A set, because the API and the worker may be one process.
      const pids = new Set(pidsOf(await stackOf(base.DATA_DIR)));
      const ended = launcher.stop('SIGKILL');
      for (const pid of pids) process.kill(pid, 'SIGKILL');
      await ended;
    },
    startAgain: async () => {
      launcher = await launch(env, apiUrl);
    },
    whileStopped: async (act) => {
      await launcher.stop();
      await act();
      await stack.startAgain();
    },
    upgrade: async () => {
      await launcher.stop();
      forgetDocument(apiUrl);
      await stack.startAgain();
    },
    loseTemporal: async () => {
      if (clusterPid() !== undefined) {
        return whileSuspended(await stack.pid('worker'), () => forgetEverything(stack.temporal));
      }
      const pid = await stack.pid('temporal');
      await stack.whileDown('temporal', async () => {
        for (const end of ['', '-wal', '-shm']) {
          await rm(join(base.DATA_DIR, `temporal.db${end}`), { force: true });
        }
      });
      await until(async () => (await stack.pid('temporal')) !== pid);
      await until(() => isServing(stack.temporal));
    },
    loseWorkflow: async (workflowId) =>
      whileSuspended(await stack.pid('worker'), () => loseWorkflow(stack.temporal, workflowId)),
    startApi: async (others = {}) => {
      const port = String(await freePort());
      const joined = { ...base, ...(await stackOf(base.DATA_DIR)).env, ...others, PORT: port };
      const api = run('dist/api/server.js', joined);
      extra.push(api);
      await untilReady(api, `http://127.0.0.1:${port}`);
      return `http://127.0.0.1:${port}`;
    },
    startWorker: async (others, text, act) => {
      const joined = { ...base, ...(await stackOf(base.DATA_DIR)).env, ...others };
      const worker = run('dist/worker.js', joined);
      try {
        await worker.prints(text);
        await act?.();
      } finally {
        await worker.stop();
      }
      return worker.output();
    },
    stop: async () => {
      if (running !== stack) return;
      running = sharedSettings = secondApi = undefined;
      await ordersPool.end();
      await connection.close();
      await Promise.all([...extra, launcher].map(({ stop }) => stop()));
      await rm(folderOf(base), { recursive: true, force: true });
    },
  };
  running = stack;
  return stack;
}

/** `npm test -- cluster` has a Temporal server of its own: each stack gets a namespace on it. */
async function clusterEnvironment(): Promise<Record<string, string>> {
  const address = process.env['CLUSTER_TEMPORAL_ADDRESS'];
  if (address === undefined) return {};
  return { TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: await createNamespace(address) };
}

/** That server may be paused but not killed, because no launcher restarts it. */
function clusterPid(): number | undefined {
  const pid = process.env['CLUSTER_TEMPORAL_PID'];
  return pid === undefined ? undefined : Number(pid);
}

async function whileSuspended<T>(pid: number, act: () => Promise<T>): Promise<T> {
  process.kill(pid, 'SIGSTOP');
  try {
    return await act();
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

/**
 * Empties a namespace, as the loss of its database would. No worker may run meanwhile: Temporal terminates an open
 * workflow before it deletes it, and the reconciler compensates an order whose workflow is terminated.
 */
async function forgetEverything(client: Client): Promise<void> {
  const query = `StartTime <= "${new Date().toISOString()}"`;
  for await (const { scheduleId } of client.schedule.list()) {
    await client.schedule.getHandle(scheduleId).delete();
  }
  const workflowIdsByRun = new Map<string, string>();
  // Visibility lags: it may omit a new workflow, and still list a deleted one.
  await until(async () => {
    for await (const { workflowId, runId } of client.workflow.list({ query })) {
      workflowIdsByRun.set(runId, workflowId);
    }
    for (const [runId, workflowId] of workflowIdsByRun) {
      await client.workflowService
        .deleteWorkflowExecution({
          namespace: client.options.namespace,
          workflowExecution: { workflowId, runId },
        })
        .catch((error: unknown) => {
          if (!isUnknownToTemporal(error)) throw error;
          workflowIdsByRun.delete(runId);
        });
    }
    return workflowIdsByRun.size === 0 && (await client.workflow.count(query)).count === 0;
  });
}

async function isServing(client: Client): Promise<boolean> {
  const { namespace } = client.options;
  return client.workflowService.describeNamespace({ namespace }).then(
    () => true,
    () => false,
  );
}

function launch(
  env: Record<string, string>,
  apiUrl: string,
  cwd = ROOT,
  node = process.execPath,
): Promise<TestProcess> {
  // The builds of the oldest data formats have only the second path.
  const script = existsSync(join(cwd, 'dist/launcher/start.js'))
    ? 'dist/launcher/start.js'
    : 'dist/embedded/start.js';
  return untilReady(startProcess(node, [script], { cwd, env }), apiUrl);
}

const run = (script: string, env: Record<string, string>): TestProcess =>
  startProcess(process.execPath, [script], { cwd: ROOT, env });

async function untilReady(started: TestProcess, apiUrl: string): Promise<TestProcess> {
  await started.waitUntil(() => isUp(`${apiUrl}/readyz`));
  return started;
}
