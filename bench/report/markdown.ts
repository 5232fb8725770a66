const LINE_LENGTH = 120;

/** Whole from 100 on, three significant digits at most below that, and a dash if it was not measured. */
export function number(value: number): string {
  if (!Number.isFinite(value)) return '–';
  const digits =
    value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: value >= 10 ? 3 : 2 };
  return value.toLocaleString('en-US', digits);
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [
    line(head),
    line(head.map((_, index) => (index === 0 ? '---' : '--:'))),
    ...rows.map(line),
  ].join('\n');
}

export function paragraph(...sentences: readonly string[]): string {
  const line = new RegExp(`\\S.{0,${LINE_LENGTH - 1}}(?= |$)|\\S+`, 'g');
  return (sentences.join(' ').match(line) ?? []).join('\n');
}
