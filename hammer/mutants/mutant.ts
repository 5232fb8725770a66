/** One deliberate bug: text replacements in a copy of the product. */
export type Mutant = HammerMutant | TestMutant;

interface Bug {
  readonly name: string;
  /** The wrong assumption behind the bug. */
  readonly mistake: string;
  readonly edits: readonly Edit[];
}

/** A bug that the hammer must catch. */
export interface HammerMutant extends Bug {
  /** A pattern for the hammer faults that expose it. The others would only slow the run down. */
  readonly faults: string;
  /** The minimum duration of the faults. A stored response expires after 45 s. */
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
  /** Must occur exactly once. A mutant that no longer applies fails the run. */
  readonly find: string;
  readonly replace: string;
}
