import { NO_LEDGER } from './run-checks.ts';
import type { Finding } from './run-checks.ts';

/** It concerns most clauses, so the report has it once, at its end. */
const LEDGER_NOTE = `not checked: ${NO_LEDGER}`;

/** Prints the findings as text. */
export function createReport(out: (line: string) => void) {
  return {
    add: ({ clause, promises, isKept, seen }: Finding): void => {
      const mark = isKept === null ? '-' : isKept ? 'ok' : 'BROKEN';
      out(`${mark.padEnd(6)} ${clause.padEnd(12)} ${promises}`);
      if (seen !== undefined && seen !== LEDGER_NOTE) out(`       ${seen}`);
    },
    end: (findings: readonly Finding[]): void => {
      const isNamed = findings.some(({ clause }) => clause === 'ledger');
      if (!isNamed && findings.some(({ seen }) => seen === LEDGER_NOTE)) out(LEDGER_NOTE);
      const count = (result: Finding['isKept']): number =>
        findings.filter(({ isKept }) => isKept === result).length;
      const untried = count(null) === 0 ? '' : `, ${count(null)} not tried`;
      out(`${count(true)} kept, ${count(false)} broken${untried}`);
    },
  };
}
