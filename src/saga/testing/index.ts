/** Runs a saga through each of its failure points, and reports leaked and doubled effects. */
export { failurePoints } from './failure-points.js';
export type { FailurePoint } from './failure-points.js';
export type { Finding } from './findings.js';
export { createTestKit, SagaCheckError } from './kit.js';
export type { TestKit, TestKitOptions } from './kit.js';
