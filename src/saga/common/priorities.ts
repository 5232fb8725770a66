/** Temporal's priority keys. A task queue hands out lower keys first. */
export const PRIORITIES = {
  /** Work for a saga that may have taken effect. */
  begun: 2,
  /** Temporal's default: a new saga, and a call that keeps failing. */
  normal: 3,
  /** A long outage leaves thousands of stuck calls. */
  stuck: 5,
} as const;
