import type pg from 'pg';

/** The top node of EXPLAIN's JSON. Its figures include those of all others. */
export interface Plan {
  readonly 'Total Cost': number;
  readonly 'Shared Hit Blocks': number;
  readonly 'Shared Read Blocks': number;
  readonly 'Relation Name'?: string;
  /** Both counts are averages over the loops. */
  readonly 'Actual Rows': number;
  readonly 'Rows Removed by Filter'?: number;
  readonly 'Actual Loops': number;
  readonly Plans?: readonly Plan[];
}

/** Runs each statement of `act` under EXPLAIN ANALYZE. `act` itself gets no rows. */
export async function plansOf(
  pool: pg.Pool,
  act: (pool: pg.Pool) => Promise<unknown>,
): Promise<readonly Plan[]> {
  const plans: Plan[] = [];
  const query = async (statement: string | pg.QueryConfig, values?: unknown[]) => {
    const config = typeof statement === 'string' ? { text: statement, values } : statement;
    const { rows } = await pool.query<{ 'QUERY PLAN': [{ Plan: Plan }] }>(
      `explain (analyze, buffers, format json) ${config.text}`,
      config.values,
    );
    plans.push(rows[0]!['QUERY PLAN'][0].Plan);
    return { rows: [] };
  };
  await act({ query } as unknown as pg.Pool);
  return plans;
}

/** The number of pages that the statements of `act` read. */
export async function pagesRead(
  pool: pg.Pool,
  act: (pool: pg.Pool) => Promise<unknown>,
): Promise<number> {
  const plans = await plansOf(pool, act);
  return plans.reduce((sum, one) => sum + one['Shared Hit Blocks'] + one['Shared Read Blocks'], 0);
}

/** The number of rows that the statements of `act` fetch from a table. */
export async function rowsFetched(
  pool: pg.Pool,
  table: string,
  act: (pool: pg.Pool) => Promise<unknown>,
): Promise<number> {
  const ownOf = (plan: Plan): number =>
    plan['Relation Name'] === table
      ? (plan['Actual Rows'] + (plan['Rows Removed by Filter'] ?? 0)) * plan['Actual Loops']
      : 0;
  const sumOf = (plans: readonly Plan[] = []): number =>
    plans.reduce((sum, one) => sum + ownOf(one) + sumOf(one.Plans), 0);
  return sumOf(await plansOf(pool, act));
}
