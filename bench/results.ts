import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { format } from 'prettier';
import type { Machine } from './machine.ts';
import { median } from './median.ts';
import type { Measure, Phase } from './phase.ts';
import type { SystemName } from './systems/catalog.ts';
import { ROOT } from './systems/system.ts';

export const RESULTS = join(ROOT, 'bench/results/latest.json');

/** One phase of one system in one round. */
export interface Row extends Phase, Measure {
  readonly system: SystemName;
  readonly round: number;
}

export interface Failure {
  readonly system: SystemName;
  readonly round: number;
  /** These phases have no row. */
  readonly phases: readonly Phase[];
  readonly message: string;
}

export interface Results {
  readonly meta: Machine & {
    readonly rounds: number;
    readonly secondsPerPhase: number;
    readonly warmUpSeconds: number;
    /** False during the run, and if it was stopped. */
    readonly isComplete: boolean;
  };
  readonly failures: readonly Failure[];
  readonly rows: readonly Row[];
}

export const isPhase = (one: Phase, other: Phase): boolean =>
  one.scenario === other.scenario &&
  one.delayMs === other.delayMs &&
  one.inFlight === other.inFlight;

/** The median over the rounds of one figure. It is NaN if nothing was measured. */
export function figure(
  rows: readonly Row[],
  system: SystemName,
  phase: Phase,
  read: (row: Row) => number | undefined,
): number {
  return median(
    rows
      .filter((row) => row.system === system && isPhase(row, phase))
      .flatMap((row) => read(row) ?? []),
  );
}

/** Calculates within each round, because the machine's speed changes between them, and takes the median. */
export function perRound(
  rows: readonly Row[],
  calculate: (round: readonly Row[]) => number,
): number {
  const rounds = [...new Set(rows.map(({ round }) => round))];
  return median(
    rounds.map((n) => calculate(rows.filter(({ round }) => round === n))).filter(Number.isFinite),
  );
}

export async function readResults(path: string): Promise<Results> {
  return JSON.parse(await readFile(path, 'utf8')) as Results;
}

/** Replaces the file in one step, so that a run that is killed leaves a whole one. */
export async function writeResults(path: string, results: Results): Promise<void> {
  const json = JSON.stringify(results, (_name, value: unknown) =>
    typeof value === 'number' ? Math.round(value * 1_000) / 1_000 : value,
  );
  await mkdir(dirname(path), { recursive: true });
  await writeFile(`${path}.new`, await format(json, { parser: 'json', printWidth: 100 }));
  await rename(`${path}.new`, path);
}
