/** What a stack does per order. The difference between a burst and steady load is work that the burst repeats. */
import { actionsPer } from '../actions.ts';
import { fetchOk } from '../services.ts';
import { usageOf } from '../usage.ts';
import type { BurstStack } from './layouts.ts';

type Work = Record<string, number>;

/** Leaves out background calls. */
const LEAST_SHOWN = 0.02;

/** Starts counting. @returns the function that describes the work since then. */
export async function countWork(stack: BurstStack): Promise<(orders: number) => Promise<string>> {
  const before = await workOf(stack);
  return async (orders) =>
    Object.entries(actionsPer(orders, before, await workOf(stack)))
      .filter(([, amount]) => amount >= LEAST_SHOWN)
      .map(([name, amount]) => `${name} ${amount.toFixed(2)}`)
      .join(', ');
}

async function workOf(stack: BurstStack): Promise<Work> {
  const cpuMsOf = async (pids: readonly number[] = []): Promise<number> =>
    (await usageOf(pids)).cpuMs;
  return {
    'CPU ms': await cpuMsOf(stack.pids),
    'in workers': await cpuMsOf(stack.workerPids),
    'in Temporal': await cpuMsOf(stack.parts?.temporal),
    ...serverWork(await fetchOk(stack.temporalMetricsUrl ?? '')),
  };
}

/** Calls to Temporal by method, and tasks that have timed out. A replay shows as GetWorkflowExecutionHistory. */
function serverWork(metrics: string): Work {
  const work: Work = {};
  const lines = metrics.matchAll(/^(service_requests|\w+_timeout)\{(.*)\} (\S+)$/gm);
  for (const [, metric = '', labels = '', value] of lines) {
    const isCall = metric === 'service_requests';
    if (isCall && !labels.includes('service_name="frontend"')) continue;
    if (!labels.includes('namespace="default"')) continue;
    const name = isCall ? (/\boperation="(\w+)"/.exec(labels)?.[1] ?? metric) : metric;
    work[name] = (work[name] ?? 0) + Number(value);
  }
  return work;
}
