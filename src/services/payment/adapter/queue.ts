/**
 * Runs the calls of one lane one after another. A call shares the result of an equal call that has not started yet,
 * so retries do not pile up and no result is older than its call.
 *
 * This only saves provider calls. Correctness rests on the database and the provider.
 */
export function createQueue<T>(): (
  lane: string,
  call: string,
  work: () => Promise<T>,
) => Promise<{ readonly result: T; readonly isShared: boolean }> {
  const tails = new Map<string, Promise<unknown>>();
  const waiting = new Map<string, Promise<T>>();

  return async (lane, call, work) => {
    const id = JSON.stringify([lane, call]);
    const shared = waiting.get(id);
    if (shared !== undefined) return { result: await shared, isShared: true };
    const running = (tails.get(lane) ?? Promise.resolve()).then(() => {
      waiting.delete(id);
      return work();
    });
    const tail = Promise.allSettled([running]).then(() => {
      if (tails.get(lane) === tail) tails.delete(lane);
    });
    waiting.set(id, running);
    tails.set(lane, tail);
    return { result: await running, isShared: false };
  };
}
