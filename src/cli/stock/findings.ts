import { visibleSpelling } from '../../domain/spelling.ts';

/** An error or a warning about one row. */
export interface Finding {
  readonly line: number;
  readonly sku: string;
  readonly text: string;
}

/** The report shows as many findings as fit on a screen. */
export const MAX_SHOWN = 20;

export function findingLines(findings: readonly Finding[], max = MAX_SHOWN): readonly string[] {
  const lines = findings
    .toSorted((a, b) => a.line - b.line)
    .slice(0, max)
    .map(({ line, sku, text }) => `line ${line}${sku && ` (${shown(sku)})`}: ${text}.`);
  const more = findings.length - lines.length;
  return more > 0 ? [...lines, `… and ${more} more.`] : lines;
}

export const shown = (cell: string): string => visibleSpelling(cell.slice(0, 60));
