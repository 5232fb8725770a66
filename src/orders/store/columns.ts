/** Maps an object's fields to table columns. The column list, the insert and the read all derive from one map. */
import type { Columns } from '../../saga/postgres/index.ts';

/** How one field is stored. */
export interface Column<Value> {
  readonly names: readonly string[];
  /** A column without a value is written as null. */
  readonly write: (value: Value | undefined) => Columns;
  /** If it returns undefined, the object does not get the field. */
  readonly read: (row: Columns) => Value;
}

/** Every field needs an entry, also an optional one. A read returns the fields in the map's order. */
export type ColumnMap<Fields> = { readonly [Name in keyof Fields]-?: Column<Fields[Name]> };

/** One column. @param parse converts what `pg` returns. */
export const column = <Value>(name: string, parse: (stored: unknown) => Value): Column<Value> => ({
  names: [name],
  write: (value) => ({ [name]: value }),
  read: (row) => parse(row[name]),
});

export const required = <Value extends object | string | boolean>(name: string): Column<Value> =>
  column(name, (stored) => stored as Value);

export const nullable = <Value>(name: string): Column<Value | null> =>
  column(name, (stored) => stored as Value | null);

/** The field is absent if the column is null. */
export const optional = <Value>(name: string): Column<Value | undefined> =>
  column(name, (stored) => (stored ?? undefined) as Value | undefined);

/** A field that is read from columns that the saga's store writes. */
export const derived = <Value>(read: (row: Columns) => Value): Column<Value> => ({
  names: [],
  write: () => ({}),
  read,
});

export interface Mapping<Fields> {
  readonly columns: readonly string[];
  readonly toColumns: (fields: {
    readonly [Name in keyof Fields]?: Fields[Name] | undefined;
  }) => Columns;
  readonly fromRow: (row: Columns) => Fields;
}

export function mappingOf<Fields>(map: ColumnMap<Fields>): Mapping<Fields> {
  const entries = Object.entries(map) as [keyof Fields, Column<unknown>][];
  return {
    columns: entries.flatMap(([, { names }]) => names),
    toColumns: (fields) =>
      Object.fromEntries(
        entries.flatMap(([name, { write }]) => Object.entries(write(fields[name]))),
      ),
    fromRow: (row) => {
      const fields = entries.map(([name, { read }]) => [name, read(row)] as const);
      return Object.fromEntries(fields.filter(([, value]) => value !== undefined)) as Fields;
    },
  };
}
