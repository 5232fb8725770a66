/** Runs a saga through each of its failure points, and reports leaked and doubled effects. */
export { failurePoints } from './failure-points.ts';
export type { FailurePoint } from './failure-points.ts';
export type { Finding } from './findings.ts';
export { createTestKit, SagaCheckError } from './kit.ts';
export type { TestKit, TestKitOptions } from './kit.ts';
