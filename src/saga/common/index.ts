/** Pure code that the library's parts share. It is internal: `../model` exports the public names. */
export type * from './declaration-types.js';
export * from './define.js';
export * from './definition.js';
export * from './earlier-runs.js';
export * from './idempotency-key.js';
export * from './merge-steps.js';
export * from './operator-actions.js';
export * from './pending.js';
export * from './plan.js';
export * from './priorities.js';
export * from './protocol.js';
export * from './state.js';
export * from './step-notes.js';
export * from './steps.js';
export * from './timeouts.js';
export * from './unknown-options.js';
