import { problemTypes } from '../../platform/http/protocol-problems.ts';

export const INVENTORY_PROBLEMS = problemTypes({
  'out-of-stock': {
    status: 422,
    title: 'There is not enough stock',
    detail: 'Nothing was reserved, and a repeat under this key gets the same response.',
  },
  'return-exceeds-reservation': {
    status: 422,
    title: 'The reservation does not hold these units',
    detail: 'Nothing was returned. Earlier returns and the release count too.',
  },
  'reservation-voided': {
    status: 409,
    title: 'The reservation was compensated',
    detail:
      'This key was released or voided and can never reserve again. Use a new key for a new reservation.',
  },
});
