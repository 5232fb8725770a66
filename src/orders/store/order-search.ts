/** The forgiving search of a list. migrations/orders/0017.do.forgiving-search.sql explains its table. */
import type pg from 'pg';
import { plainSpelling } from '../../domain/spelling.ts';
import { ordersOfRefund } from './refund-search.ts';

/** A shorter text matches only whole values. */
const MIN_PART_LENGTH = 3;

/** How many pages of the newest orders are tried before the index. */
const RECENT_PAGES = 100;

/** The end of an order ID, perhaps copied as the console shortens it. */
const ID_END = /^(?:(?:ord-)? ?(?:…|\.{3}) ?)?((?:o?r?d?-)?[0-9a-f]{8,32})$/;

/** Postgres's error for a character that the database's encoding lacks. No order can have such a text. */
const UNTRANSLATABLE = '22P05';

/** The SQL of a list. Its parameters are $1 to $14: the tenant first, $5 to $8 for the period and cursor, $9 the limit. */
export interface ListSql {
  readonly with: string;
  /** The `from` and `where` clauses, for the alias `o`. */
  readonly filtered: string;
  /** The conditions of `filtered` that need only `tenant`, `created_at` and `order_id`. */
  readonly inRange: string;
}

/** Removes what people add when they type or paste. `search_fold` reads the wide and the small # as # too. */
const bareText = (text: string): string => text.replace(/^[\s#＃﹟]+/, '').trimEnd();

/** The index has the punctuation that the shop sent, so a search tries each likely form. Most texts have only one. */
export function spellingsOf(text: string): readonly string[] {
  const plain = bareText(plainSpelling(text));
  return [...new Set([bareText(text), plain, plain.replaceAll("'", '’')])];
}

/**
 * Makes a function that finds the IDs of a page for each spelling of a text.
 *
 * The index returns all matches, unsorted, which is slow for a common text such as "example.com". Such a text fills its
 * page from the newest orders, so those are tried first.
 */
export function createOrderSearch(pool: pg.Pool, list: ListSql) {
  const sql = statementsFor(list);
  async function find(bare: string, listValues: readonly unknown[]): Promise<readonly string[]> {
    const isPart = Array.from(bare).length >= MIN_PART_LENGTH;
    const values = [...listValues, bare, isPart, ID_END.exec(bare.toLowerCase())?.[1]];
    const [recent] = (await pool.query<Found>(sql.recent, values)).rows;
    if (recent?.ids) return recent.ids;
    return (await pool.query<Found>(sql.indexed, [...values, recent?.grams])).rows[0]?.ids ?? [];
  }

  return async (text: string, listValues: readonly unknown[]): Promise<readonly string[]> => {
    const ids: string[] = [];
    for (const spelling of spellingsOf(text)) {
      try {
        ids.push(
          ...(await find(spelling, listValues)),
          ...(await ordersOfRefund(pool, spelling, listValues[0])),
        );
      } catch (error) {
        if ((error as { code?: string }).code !== UNTRANSLATABLE) throw error;
      }
    }
    return ids;
  };
}

interface Found {
  readonly ids: readonly string[] | null;
  readonly grams?: readonly number[];
}

/** Returns the search condition for the alias `s`. Postgres evaluates the functions once, when it plans the call. */
const matches = (
  isCandidate = 'true',
): string => `(s.wholes @> array[search_digest(search_fold($15))]
  or $16 and ${isCandidate} and position(search_fold($15) in s.parts) > 0
  or $17::text is not null and s.wholes @> array[search_id_digest(search_fold($17))]
    and right(lower(s.order_id), length($17)) = $17)`;

const NEWEST_FIRST = 'order by o.created_at desc, o.order_id desc';

/** Each "offset 0" keeps the planner to these loops, which end when the page is full. */
const statementsFor = (list: ListSql): Readonly<Record<'recent' | 'indexed', string>> => ({
  /** Returns null if the page is not full and the list has older orders. */
  recent: `
    with ${list.with},
    recent as materialized (select o.order_id ${list.filtered} ${NEWEST_FIRST} limit $9::integer * ${RECENT_PAGES}),
    found as materialized (
      select r.order_id from recent r, lateral (select * from order_search where order_id = r.order_id offset 0) s
      where ${matches()} limit $9)
    select case when (select count(*) from found) = $9 or (select count(*) from recent) < $9 * ${RECENT_PAGES}
      then array(table found) end as ids, search_rare_grams(search_fold($15)) as grams`,
  indexed: `
    with ${list.with} select array(
      select m.order_id from (
        select o.order_id from (select * from order_search s where ${matches('s.grams @> $18::integer[]')}) o where ${list.inRange} ${NEWEST_FIRST} offset 0
      ) m, lateral (select ${list.filtered} and o.order_id = m.order_id offset 0) listed limit $9) as ids`,
});
