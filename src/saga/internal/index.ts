/**
 * What the app needs of the library besides its published entry points. It is not in the package.
 * It loads `pg` and Node's modules, so neither workflow code nor browser code may import it.
 */
export { digestOf, workflowIdFor } from '../client/start/key.ts';
export { readPreference } from '../client/start/prefer.ts';
export { createWaiting } from '../client/start/waiting.ts';
export { nowAfter, OUTDATED_RUN, WORKFLOW_NOTE } from '../common/index.ts';
export type { Overflow, SagaInstance } from '../common/index.ts';
export { IS_LIVE } from '../postgres/calls.ts';
export type { Leases } from '../postgres/leases.ts';
export { applyMigrations, migratorOf } from '../postgres/migrate.ts';
export type { Migrations } from '../postgres/migrate.ts';
export { isBehindPooler, prepared, statementName } from '../postgres/prepared.ts';
export { isRepeat, targetOf } from '../postgres/stuck-calls.ts';
export { columnsOf, toSagaRow } from '../postgres/table.ts';
