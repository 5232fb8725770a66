/** Lets the test kit inject faults inside an activity, between a helper's own writes and the user's call. */
import { AsyncLocalStorage } from 'node:async_hooks';

export interface InnerFaults {
  /** @param isRemote false for a callback in a transaction, which cannot arrive after its end. */
  call<T>(call: () => Promise<T>, isRemote: boolean): Promise<T>;
  /** Stands in for the time until no earlier call can take effect any more. */
  settle(): Promise<void>;
}

export const innerFaults = new AsyncLocalStorage<InnerFaults>();

export const withInnerFaults = <T>(call: () => Promise<T>, isRemote: boolean): Promise<T> =>
  innerFaults.getStore()?.call(call, isRemote) ?? call();
