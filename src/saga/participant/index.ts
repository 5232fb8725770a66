/** The rules for a service that takes part in a saga: one effect per key, stored rejections, and tombstones. */
export { participant } from './ledger.js';
export type { Applied, Compensated, KeyedCall, LedgerTables } from './ledger.js';
export { applyOnce, compensateOnce } from './once.js';
export type { ApplyResult } from './once.js';
export { nothingHappened } from './nothing-happened.js';
export { remoteStep } from './remote-step.js';
export type { RemoteCall, RemoteParty, RemoteStep } from './remote-step.js';
