import type { PeriodFilter } from '../../orders/store/order-periods.ts';
import { periodInWords, periodOf } from './period.ts';
import type { Period } from './period.ts';

export interface AuditOptions {
  readonly from?: Period;
  readonly to?: Period;
  readonly timeZone?: string;
  readonly tenant?: string;
  readonly csv?: string;
  readonly movements?: string;
  readonly rate?: number;
}

/** A charge takes two of Stripe's reads. That leaves a third of a sandbox's 25 calls per second for checkout. */
export const DEFAULT_RATE = 8;

/** Often enough for an operator, and rare enough for a log. */
export const PROGRESS_MS = 3_000;

/** @throws CommandFailure */
export const scopeOf = ({ from, to, timeZone, tenant }: AuditOptions): PeriodFilter => ({
  ...periodOf(from, to, new Date(), timeZone),
  tenant,
});

/** Such as "of all tenants from 2026-01-01 to 2026-01-31". */
export function scopeInWords(scope: PeriodFilter, timeZone: string | undefined): string {
  const whose =
    scope.tenant === undefined ? 'all tenants' : `the tenant ${JSON.stringify(scope.tenant)}`;
  return `of ${whose} ${periodInWords(scope, timeZone)}`;
}
