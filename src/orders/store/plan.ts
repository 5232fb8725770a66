import pg from 'pg';

/** The steps of an order whose row has no plan. */
export const DEFAULT_PLAN: readonly string[] = ['payment', 'inventory'];

/** The SQL of an order's plan, for the alias `o`. */
export const PLAN = `coalesce(o.plan, array[${DEFAULT_PLAN.map(pg.escapeLiteral).join(', ')}])`;
