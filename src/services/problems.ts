import type { ProblemType } from '../platform/http/problem.js';
import { problemTypes } from '../platform/http/protocol-problems.js';

/** What both services answer beyond the problems of the protocol. */
export const SERVICE_PROBLEMS = problemTypes({
  // 422, not 409: a caller that retries conflicts would retry a mistake for ever.
  'order-mismatch': {
    status: 422,
    title: 'The step key belongs to another order',
    detail: 'Nothing was changed. Send the orderId of the forward call.',
  },
});

/** Answered on demand, with the status that was asked for. */
export const INJECTED_FAULT: ProblemType = {
  slug: 'injected-fault',
  status: 500,
  title: 'A fault was set for this call',
  detail: 'The call had no effect. Repeat it with the same key.',
};
