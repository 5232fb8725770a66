import { startStack } from '../../support/stack.ts';
import { controlServices } from './services.ts';
import type { Setting } from './trial.ts';
import { controlWorkers } from './workers.ts';

const SETTINGS = {
  STEP_TIMEOUT_MS: '2000',
  ATTENTION_AFTER_SECONDS: '3',
  RECONCILE_INTERVAL_SECONDS: '1',
};

/** Starts the stack that the trials share. */
export async function startSetting(): Promise<Setting> {
  const stack = await startStack(SETTINGS);
  return { stack, services: await controlServices(stack), workers: controlWorkers(stack) };
}
