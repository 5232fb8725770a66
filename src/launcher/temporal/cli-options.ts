/** The oldest server version that a CLI may contain. */
export interface OldestServer {
  readonly version: string;
  /** Completes "older than 1.32.0, …". */
  readonly why: string;
}

export interface TemporalCliOptions {
  /** Value of `TEMPORAL_CLI_PATH`. */
  readonly cliPath?: string | undefined;
  /** Defaults to the oldest version that the stack supports. */
  readonly oldestServer?: OldestServer | undefined;
  /** The environment that pip runs in, and whose `PATH` is searched. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Downloads are kept here, so that only the first start needs a network. */
  readonly cacheDir: string;
  /** Receives progress messages, one line each. */
  readonly say: (line: string) => void;
  /** Aborts the search and any download. */
  readonly signal?: AbortSignal;
  /** Runs the SDK's download into a folder and returns the path. Tests replace it. */
  readonly sdkDownload?: (folder: string, signal?: AbortSignal) => Promise<string>;
}
