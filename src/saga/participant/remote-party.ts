/** What a user says about a third party's API. */
import { fieldsOf, warnOfUnknown } from '../common/index.ts';

export interface RemoteCall {
  /** The step's key, or the compensation's. Send it as the idempotency key, or as your reference. */
  readonly key: string;
  /** Pass it to `fetch`. */
  readonly signal: AbortSignal;
  /** The tenant that the saga belongs to. */
  readonly tenant?: string | undefined;
}

export interface RemoteParty<Input, Result> {
  /**
   * Makes the booking, and returns JSON that identifies it. Throw a non-retryable `ApplicationFailure` only if the
   * party has definitely booked nothing. Throw `nothingHappened()` if that holds only for now. After any other error
   * the outcome is unknown.
   */
  run(input: Input, call: RemoteCall): Promise<Result>;
  /** Cancels the booking. It must also succeed if that is cancelled already. */
  compensate(result: NoInfer<Result>, call: RemoteCall): Promise<unknown>;
  /**
   * Looks the booking up by the step's key.
   *
   * @param call `input` is that of `run`. A compensation lacks it if no call is on record.
   * @returns undefined or null only if there definitely is none.
   */
  find?(
    key: string,
    call: RemoteCall & { readonly input?: NoInfer<Input> | undefined },
  ): Promise<NoInfer<Result> | null | undefined>;
  /** For how long the party returns the first booking for a repeated key. Default: it has no idempotency keys. */
  readonly keyTtlSeconds?: number;
  /** How long after we gave up on a call it may still take effect, or be missing from `find`. Default 60. */
  readonly settleSeconds?: number;
}

/** A party with or without `compensate`. */
export type Party<Input, Result> = Omit<RemoteParty<Input, Result>, 'compensate'> &
  Partial<Pick<RemoteParty<Input, Result>, 'compensate'>>;

const OPTIONS = fieldsOf<RemoteParty<never, never>>({
  run: 1,
  compensate: 1,
  find: 1,
  keyTtlSeconds: 1,
  settleSeconds: 1,
});

/** @throws TypeError for a mistake in the options. */
export function requireValid(
  party: Party<never, unknown>,
  maker: 'remoteStep' | 'remotePivot',
): void {
  warnOfUnknown(`A ${maker}`, party, OPTIONS);
  const needed = maker === 'remoteStep' ? (['run', 'compensate'] as const) : (['run'] as const);
  for (const name of needed) {
    if (typeof party[name] !== 'function')
      throw new TypeError(`${maker} needs the function \`${name}\`.`);
  }
  for (const name of ['keyTtlSeconds', 'settleSeconds'] as const) {
    const value: unknown = party[name] ?? 0;
    if (typeof value === 'number' && value >= 0 && (name === 'keyTtlSeconds' || value < Infinity))
      continue;
    throw new TypeError(`${maker} needs a number of seconds as \`${name}\`, not ${String(value)}.`);
  }
}
