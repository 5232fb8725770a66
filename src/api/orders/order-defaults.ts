/** Decides whether an order may leave out the fields that have defaults. */
import type { Config } from '../../platform/config/config.ts';
import { isDemo, ReadFailed } from '../../platform/downstream/charges.ts';
import { remembered } from '../../util/remembered.ts';

/** The service at the same URL can change its provider while the API runs. */
const MAX_AGE_MS = 5_000;

export type HasDefaults = () => Promise<boolean>;

/**
 * Without `ORDER_DEFAULTS`, the defaults apply only with the demo provider. The settings cannot tell which that is,
 * because any URL may lead to the bundled service or to a shop's own. So this asks the payment service. While that is
 * down, its last response counts.
 */
export function createDefaultsCheck(
  { orderDefaults, payment }: Pick<Config, 'orderDefaults' | 'payment'>,
  maxAgeMs = MAX_AGE_MS,
): HasDefaults {
  if (orderDefaults !== undefined) return () => Promise.resolve(orderDefaults);
  let known: boolean | undefined;
  const ask = async (): Promise<boolean> => {
    known = await isDemo(payment).catch((error: unknown) => {
      if (isRejection(error)) return false;
      if (known === undefined) throw error;
      return known;
    });
    return known;
  };
  const read = remembered(ask, { resultMs: maxAgeMs, errorMs: 0 });
  return () => read().catch(() => false);
}

const isRejection = (error: unknown): boolean =>
  error instanceof ReadFailed && error.status < 500 && error.status !== 429;
