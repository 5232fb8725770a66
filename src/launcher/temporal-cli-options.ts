/** The oldest server version that a CLI may contain. */
export interface OldestServer {
  readonly version: string;
  /** Completes "older than 1.32.0, …". */
  readonly why: string;
}

export interface TemporalCliOptions {
  /** Value of `TEMPORAL_CLI_PATH`. */
  readonly cliPath?: string | undefined;
  /** Left out: the oldest that the stack runs on. */
  readonly oldestServer?: OldestServer | undefined;
  /** The environment that pip runs in, and whose `PATH` is searched. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Downloads are kept here, so that only the first start needs a network. */
  readonly cacheDir: string;
  /** Told what is being tried and used, a line each. */
  readonly say: (line: string) => void;
  /** Gives the search up, and a download with it. */
  readonly signal?: AbortSignal;
  /** Fetches the SDK's own download into a folder and returns the path; replaced in tests. */
  readonly sdkDownload?: (folder: string, signal?: AbortSignal) => Promise<string>;
}
