/** Reads the three tables under "Exports" in the library's manual. */
const PACKAGE = '@order-saga/core';

/** @returns sorted lines such as "@order-saga/core/postgres migrate". */
export function documentedValues(manual: string): string[] {
  const section = manual.split('\n## Exports\n')[1]!.split('\n## ')[0]!;
  const [values, errors, model] = section.match(/(?:^\|.*\n)+/gm)!.map(rowsOf);
  return [
    ...values!.flatMap(([entry, names]) => linesOf(entry!, names!)),
    ...errors!.flatMap(([name, entry]) => linesOf(entry!, name!)),
    ...model!.flatMap(([, names]) => linesOf('`/model`', names!)),
  ].sort();
}

/** The cells of each row below the header. */
function rowsOf(table: string): string[][] {
  const rows = table.trim().split('\n').slice(2);
  return rows.map((row) => row.split('|').slice(1, -1));
}

/** What follows "for" in a cell is the option that takes the value. */
function linesOf(entryCell: string, namesCell: string): string[] {
  const entry = entryCell.trim().replaceAll('`', '').replace(/^\//, `${PACKAGE}/`);
  const names = namesCell.split(' for ')[0]!.matchAll(/`(\w+)`/g);
  return [...names].map(([, name]) => `${entry} ${name!}`);
}
