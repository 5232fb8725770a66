/** Checks the options that a caller gives, and fills in their defaults. */
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { fieldsOf, limitsWith, STEP_EXECUTIONS, warnOfUnknown } from '../common/index.ts';
import type { Limits, SagaDefinition, SagaOutcome } from '../common/index.ts';
import { sagaStore } from '../postgres/saga-store.ts';
import type { HttpResponse } from './http-response.ts';
import type { Ids, SagaOptions, StartOptions, WaitSweep, WithDefaults } from './options.ts';

const SAGA_OPTIONS = fieldsOf<SagaOptions<never> & { pool: never }>({
  client: 1,
  pool: 1,
  store: 1,
  taskQueue: 1,
  limits: 1,
  workflowIdPrefix: 1,
  keepsKeys: 1,
  mintId: 1,
  deriveId: 1,
  response: 1,
  pending: 1,
  stepExecution: 1,
  describe: 1,
  searchAttributes: 1,
  retentionSeconds: 1,
  sweep: 1,
  prioritize: 1,
  isLevel5: 1,
  waitSecondsByStep: 1,
  sagaOfOutdatedInput: 1,
  eagerClient: 1,
  onRequest: 1,
  aroundRecord: 1,
});

const LIMITS = fieldsOf<Limits>({
  stepTimeoutMs: 1,
  stepDeadlineMs: 1,
  attentionAfterSeconds: 1,
  waitDeadlineSeconds: 1,
  recordTtlSeconds: 1,
});

/** Fills in the defaults. @throws TypeError for an option that is missing or invalid. */
export function sagaOptionsOf<Input>(
  definition: SagaDefinition<Input>,
  given: WithDefaults<SagaOptions<Input>>,
): SagaOptions<Input> {
  warnOfUnknown(`Binding ${definition.workflow}`, given, SAGA_OPTIONS);
  warnOfUnknown(`\`limits\` of ${definition.workflow}`, given.limits, LIMITS);
  const { stepExecution = 'regular', retentionSeconds = 1, prioritize = true } = given;
  if (!['boolean', 'function'].includes(typeof prioritize)) {
    throw new TypeError(
      `prioritize must be a boolean or a function, not ${JSON.stringify(prioritize)}.`,
    );
  }
  if (!STEP_EXECUTIONS.includes(stepExecution)) {
    throw new TypeError(`stepExecution must be "regular" or "local", not "${stepExecution}".`);
  }
  if (!Number.isFinite(retentionSeconds) || retentionSeconds <= 0) {
    throw new TypeError(`retentionSeconds must be a positive number, not ${retentionSeconds}.`);
  }
  if (given.deriveId !== undefined && given.retentionSeconds !== undefined) {
    throw new TypeError(
      'retentionSeconds cannot be used with deriveId: a reused key would take over the steps of a deleted saga.',
    );
  }
  if (given.sweep !== undefined) requireWaitChecks(definition.workflow, given.sweep);
  return {
    response: defaultResponse,
    keepsKeys: true,
    ...startOptionsOf<Input>(definition, given),
    prioritize,
  };
}

function requireWaitChecks(workflow: string, sweep: WaitSweep<never>): void {
  const numbers = ['everySeconds', 'maxPerSecond'] as const;
  warnOfUnknown(`\`sweep\` of ${workflow}`, sweep, ['isPending', ...numbers]);
  if (typeof sweep.isPending !== 'function') {
    throw new TypeError('sweep.isPending must be a function.');
  }
  for (const name of numbers) {
    const value = sweep[name] ?? 1;
    if (Number.isFinite(value) && value > 0) continue;
    throw new TypeError(`sweep.${name} must be a positive number, not ${value}.`);
  }
}

export function startOptionsOf<Input>(
  definition: Pick<SagaDefinition, 'workflow' | 'cancelReason' | 'isForwardOnly'>,
  given: WithDefaults<StartOptions<Input>>,
): StartOptions<Input> {
  const limits = limitsWith(given.limits);
  const { client, taskQueue, pool, store } = given as Partial<
    StartOptions<Input> & { pool: pg.Pool }
  >;
  for (const [name, value] of Object.entries({ client, taskQueue, pool: pool ?? store })) {
    if (!value) throw new TypeError(`Binding ${definition.workflow} needs the option \`${name}\`.`);
  }
  return {
    workflowIdPrefix: `${definition.workflow}-`,
    mintId: () => randomUUID(),
    pending: ({ id }) => ({ headers: { 'retry-after': '1' }, body: { id, status: 'processing' } }),
    ...given,
    limits,
    store: 'store' in given ? given.store : sagaStore<Input>(given.pool, definition),
  };
}

const defaultResponse = (outcome: SagaOutcome, { id }: Ids): HttpResponse =>
  outcome.status === 'confirmed'
    ? { status: 201, body: { id, status: outcome.status, result: outcome.result } }
    : { status: 422, body: { id, status: outcome.status, reason: outcome.reason } };
