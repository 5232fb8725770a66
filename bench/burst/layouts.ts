/** The stacks that take a burst. */
import { processEnvironment } from '../../src/platform/config/config.ts';
import { joinStack, startOurs } from '../systems/ours.ts';
import type { Ours } from '../systems/ours.ts';
import { TOKEN } from '../systems/system.ts';
import type { SystemContext } from '../systems/system.ts';

export const OTHER_TOKEN = 'the-token-of-another-tenant';

/** Two tenants, and the step mode of the benchmark's own environment. */
export const SALE_SETTINGS = {
  API_KEYS: `demo:${TOKEN},other:${OTHER_TOKEN}`,
  STEP_EXECUTION: processEnvironment()['STEP_EXECUTION'] ?? 'regular',
};

export interface BurstStack extends Ours {
  /** The processes that run a worker. */
  readonly workerPids: readonly number[];
}

export const LAYOUTS = {
  'one-process': (context) => startOneProcess(context, {}),
  'two-workers': startTwoWorkers,
  // The backlog outlasts the step deadline.
  capped: (context) =>
    startOneProcess(context, { MAX_ACTIVITIES_PER_SECOND: '4', STEP_DEADLINE_MS: '20000' }),
} satisfies Record<string, (context: SystemContext) => Promise<BurstStack>>;

export type Layout = keyof typeof LAYOUTS;

async function startOneProcess(
  context: SystemContext,
  settings: Readonly<Record<string, string>>,
): Promise<BurstStack> {
  const stack = await startOurs(context, { ...SALE_SETTINGS, ...settings });
  return { ...stack, workerPids: stack.parts?.api ?? [] };
}

async function startTwoWorkers(context: SystemContext): Promise<BurstStack> {
  const stack = await startOurs(context, { ...SALE_SETTINGS, SPLIT_ROLES: 'on' });
  const { pid } = await joinStack(context, stack, 'worker');
  return {
    ...stack,
    pids: [...stack.pids, pid],
    workerPids: [...(stack.parts?.worker ?? []), pid],
  };
}
