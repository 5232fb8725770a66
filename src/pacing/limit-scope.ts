/**
 * Finds out which orders a service's limit is about. Timing cannot tell, because slowing down hides the calls that would
 * be served. But a service can limit only by what it gets, so the calls that got a 429 show it.
 */
import type { Body } from '../platform/downstream/response.ts';

/** A limit on up to this many tenants, customers or items is no limit on the other orders. */
const MAX_SUBJECTS = 4;

/**
 * Which 429s count. Among fewer, each cart would have one of a few popular items by chance. Older ones may be about a
 * limit that has ended.
 */
const RECENT = { calls: 100, ms: 120_000 };

/** How many subjects the search tries at each level. It bounds the work for large carts. */
const MAX_SUSPECTS = 8;

/** What a service could limit a call by: its tenant, customer and items. They must reach no log, metric or history. */
export type Subjects = readonly string[];

export interface LimitScope {
  /** Records that a step's first call got a 429. */
  readonly add: (subjects: Subjects) => void;
  /** Whether the recent 429s are all about a few subjects, none of which this call has. */
  readonly excludes: (subjects: Subjects) => boolean;
}

export function subjectsOf(tenant: string | undefined, { userId, items }: Body): Subjects {
  const skus = Array.isArray(items) ? items.map((item) => (Object(item) as Body)['sku']) : [];
  return [...named('tenant', [tenant]), ...named('customer', [userId]), ...named('item', skus)];
}

export const customerAmong = (subjects: Subjects): string | undefined =>
  subjects.find((subject) => subject.startsWith('customer '));

const named = (kind: string, values: readonly unknown[]): Subjects =>
  values.filter((value) => typeof value === 'string').map((value) => `${kind} ${value}`);

export function createLimitScope(): LimitScope {
  let limited: readonly { readonly subjects: Subjects; readonly atMs: number }[] = [];
  return {
    add(subjects) {
      const call = { subjects: [...new Set(subjects)], atMs: performance.now() };
      limited = [...limited, call].slice(-RECENT.calls);
    },
    excludes(subjects) {
      // What this call shares with the limited ones, such as a shop's only tenant, is no reason to hold it up if something
      // else explains their 429s.
      const own = new Set(subjects);
      const recent = limited.filter(({ atMs }) => performance.now() - atMs < RECENT.ms);
      const others = recent.map((call) => call.subjects.filter((subject) => !own.has(subject)));
      return areExplained(others, MAX_SUBJECTS);
    },
  };
}

/** Whether there are at most `most` subjects such that each call has one of them. */
function areExplained(calls: readonly Subjects[], most: number): boolean {
  if (calls.length === 0) return true;
  const counts = new Map<string, number>();
  for (const subject of calls.flat()) counts.set(subject, (counts.get(subject) ?? 0) + 1);
  // At least one of those subjects explains an equal share of the calls.
  return [...counts]
    .filter(([, count]) => count * most >= calls.length)
    .sort(([, one], [, other]) => other - one)
    .slice(0, MAX_SUSPECTS)
    .some(([suspect]) =>
      areExplained(
        calls.filter((call) => !call.includes(suspect)),
        most - 1,
      ),
    );
}
