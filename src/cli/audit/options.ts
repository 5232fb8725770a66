import type { Period } from './period.ts';

export interface AuditOptions {
  readonly from?: Period;
  readonly to?: Period;
  readonly timeZone?: string;
  readonly tenant?: string;
  readonly csv?: string;
  readonly rate?: number;
}

/** A charge takes two of Stripe's reads. That leaves a third of a sandbox's 25 calls per second for checkout. */
export const DEFAULT_RATE = 8;
