import type { Client } from '@temporalio/client';
import { Worker } from '@temporalio/worker';
import type { WorkflowBundleOption } from '@temporalio/worker';
import { globalHandlers } from '@temporalio/worker/lib/workflow/vm-shared';
import { OUTDATED_RUN } from '../../src/saga/internal/index.ts';
import { replayFailures } from './replay-server.ts';
import type { ReplayFailure } from './replay-server.ts';
import { expectBug } from './bugs.ts';
// Silences the SDK's warning about each history that ends in the middle of a call.
import './temporal.ts';
import { workflowBundle } from './workflow-bundle.ts';
import type { BundleName } from './workflow-bundle.ts';

/**
 * Replays histories in one worker, because each worker takes half a second to load the bundle.
 *
 * @returns each history's error by name, or undefined if it replays.
 */
export async function replayAll(
  bundle: BundleName | WorkflowBundleOption,
  histories: Readonly<Record<string, unknown>>,
): Promise<ReadonlyMap<string, Error | undefined>> {
  const code = typeof bundle === 'string' ? await workflowBundle(bundle) : bundle;
  const options = { workflowBundle: code, sinks: SINKS };
  const given = Object.entries(histories).map(([workflowId, history]) => ({ workflowId, history }));
  const results = new Map<string, Error | undefined>();
  await thenRemoveHooks(async () => {
    for await (const { workflowId, error } of Worker.runReplayHistories(options, given)) {
      results.set(workflowId, error);
    }
  });
  return results;
}

/** Replays one history. @throws its replay error. */
export async function replay(
  bundle: BundleName | WorkflowBundleOption,
  history: unknown,
): Promise<void> {
  const error = (await replayAll(bundle, { replayed: history })).get('replayed');
  if (error !== undefined) throw error;
}

/** The runs on a server that a worker of the current build could not take over. Recovery replaces those of version 1. */
export async function unreplayable(client: Client): Promise<readonly ReplayFailure[]> {
  const { codePath } = await workflowBundle();
  const failures = await thenRemoveHooks(() => replayFailures(client, codePath));
  return failures.filter(({ message }) => !message.includes(OUTDATED_RUN));
}

let replays = 0;

/** A replay runs in this thread, and the SDK leaves its promise hook installed. That slows every later test. */
async function thenRemoveHooks<T>(replaying: () => Promise<T>): Promise<T> {
  // A replay reports these itself, with the history's name.
  expectBug(/Nondeterminism/);
  // A task that never completed, as in a terminated run, is run as a new one, and a replay has no activities.
  expectBug(/Local activity of type '\w+' not registered on worker/);
  replays += 1;
  try {
    return await replaying();
  } finally {
    replays -= 1;
    if (replays === 0) globalHandlers.uninstall();
  }
}

/** Discards the spans of a replay. */
const SINKS = { exporter: { export: { fn: () => undefined, callDuringReplay: false } } };
