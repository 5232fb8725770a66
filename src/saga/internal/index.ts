/**
 * What the app needs of the library besides its published entry points. It is not in the package.
 * It loads `pg` and Node's modules, so neither workflow code nor browser code may import it.
 */
export { digestOf, workflowIdFor } from '../client/start/key.js';
export { readPreference } from '../client/start/prefer.js';
export { createWaiting } from '../client/start/waiting.js';
export { OUTDATED_RUN, WORKFLOW_NOTE } from '../common/index.js';
export type { Overflow, SagaInstance } from '../common/index.js';
export { IS_LIVE } from '../postgres/calls.js';
export type { Leases } from '../postgres/leases.js';
export { applyMigrations, migratorOf } from '../postgres/migrate.js';
export type { Migrations } from '../postgres/migrate.js';
export { isBehindPooler, prepared, statementName } from '../postgres/prepared.js';
export { isRepeat, targetOf } from '../postgres/stuck-calls.js';
export { columnsOf, toSagaRow } from '../postgres/table.js';
