import type { ProblemType } from '../platform/http/problem.ts';
import { problemTypes } from '../platform/http/protocol-problems.ts';

/** The problems of both services, in addition to the protocol's. */
export const SERVICE_PROBLEMS = problemTypes({
  // 422, not 409: a caller that retries conflicts would retry this mistake forever.
  'order-mismatch': {
    status: 422,
    title: 'The step key belongs to another order',
    detail: 'Nothing was changed. Send the orderId of the forward call.',
  },
});

/** The response of an `error-before` fault. The fault sets the status. */
export const INJECTED_FAULT: ProblemType = {
  slug: 'injected-fault',
  status: 500,
  title: 'A fault was set for this call',
  detail: 'The call had no effect. Repeat it with the same key.',
};
