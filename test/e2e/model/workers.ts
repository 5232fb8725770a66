import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

/** An outage holds up all sagas, so they get this long to go on before the next one. */
const GAP_MS = 30_000;

export type Workers = ReturnType<typeof controlWorkers>;

export function controlWorkers(stack: RunningStack) {
  let nextOutageAt = 0;
  const starts = async (): Promise<number> =>
    (await stack.log('worker')).split('worker is running').length;

  return {
    mayStop: (): boolean => Date.now() >= nextOutageAt,

    /** Kills the worker, acts, and waits for its successor. */
    async whileDown(act: () => Promise<unknown>): Promise<void> {
      nextOutageAt = Infinity;
      const before = await starts();
      await stack.whileDown('worker', act);
      await until(async () => (await starts()) > before);
      nextOutageAt = Date.now() + GAP_MS;
    },
  };
}
