/** Saga definitions and state. Pure code that also runs in the workflow sandbox and in a browser. */
export * from './definition.js';
export * from './forward-definition.js';
export * from './idempotency-key.js';
export * from './merge-steps.js';
export * from './operator-actions.js';
export * from './pending.js';
export * from './protocol.js';
export * from './reason-of.js';
export * from './state.js';
export * from './step-notes.js';
export * from './steps.js';
export * from './timeouts.js';
export * from './within.js';
