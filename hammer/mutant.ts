/** One deliberate bug: texts of the product that are replaced in a copy of it. */
export type Mutant = HammerMutant | TestMutant;

interface Bug {
  readonly name: string;
  /** What somebody who made this mistake would have believed. */
  readonly mistake: string;
  readonly edits: readonly Edit[];
}

/** A bug that the hammer must catch. */
export interface HammerMutant extends Bug {
  /** A pattern for the hammer's faults that expose it. The others would only make its trial longer. */
  readonly faults: string;
  /** How long the faults go on, at least. A response's time to live is 45 s. */
  readonly minutes?: number;
}

/** A bug that mocha tests must catch. */
export interface TestMutant extends Bug {
  readonly tests: Tests;
}

export interface Tests {
  readonly files: readonly string[];
  /** Selects the tests whose full title contains this text. Default: all tests of the files. */
  readonly grep?: string;
}

export interface Edit {
  readonly file: string;
  /** Must be there exactly once: a mutant that no longer applies fails the run. */
  readonly find: string;
  readonly replace: string;
}
