import { explainMissingTable } from '../postgres/index.js';
import type { KeyedRequest, OpenSaga } from '../postgres/index.js';
import { isEngineUnavailable } from './engine.js';
import { createIdempotentStart } from './idempotent-start.js';
import type { Operation, StartResult } from './idempotent-start.js';
import type { StartOptions } from './options.js';
import type { Recovered } from './recovery.js';

/** Makes an idempotent start that also recovers an interrupted workflow, so a key is never stuck. */
export function createStart<Input>(
  options: StartOptions<Input>,
  recover: (saga: OpenSaga<Input>) => Promise<Recovered>,
): (request: KeyedRequest, operation: Operation) => Promise<StartResult> {
  const { client, store, taskQueue } = options;
  const startOnce = createIdempotentStart(store.records, client, {
    ...options,
    // A saga that has a row here began before this deployment changed its task queue.
    isForeign: async (found) =>
      found.taskQueue !== taskQueue &&
      (await store.read(found.memo.tenant, found.memo.resourceId)) === undefined,
  });

  return async (request, operation) => {
    const result = await startOnce(request, operation).catch(explainMissingTable);
    if (result.kind === 'engine-unavailable') {
      return {
        ...result,
        isTentative: await store.sharesKey({ ...request, id: result.resourceId }),
      };
    }
    if (result.kind !== 'abandoned') return result;
    const row = await store.read(request.tenant, result.resourceId);
    try {
      const state = row && (await recover(row));
      return state === 'saved' || state === 'ended' ? await startOnce(request, operation) : result;
    } catch (cause) {
      if (!isEngineUnavailable(cause)) throw cause;
      return { kind: 'engine-unavailable', resourceId: result.resourceId, cause };
    }
  };
}
