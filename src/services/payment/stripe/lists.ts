/** Stripe's paging, and the reads that a key or an account may lack. */
import Stripe from 'stripe';
import { isBusy } from './errors.ts';

const PAGE_SIZE = 100;

export const pageAfter = (cursor: string | undefined): Stripe.PaginationParams => ({
  limit: PAGE_SIZE,
  ...(cursor !== undefined && { starting_after: cursor }),
});

export const nextOf = (page: Stripe.ApiList<{ id: string }>): string | undefined =>
  page.has_more ? page.data.at(-1)?.id : undefined;

/** The SDK treats a gateway's JSON error page as a success. That must not count as an empty list. */
export function itemsOf<T>({ data }: { readonly data: T[] }): readonly T[] {
  if (!Array.isArray(data)) throw new Error('Stripe returned something other than a list.');
  return data;
}

export const toSeconds = (time: Date): number => Math.floor(time.getTime() / 1000);

/** @returns undefined if the key lacks the permission, or Stripe does not offer the read or know the object. */
export async function ifOffered<T>(
  read: Promise<T>,
  fail: (error: unknown) => never,
): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    const isFinal =
      error instanceof Stripe.errors.StripeError &&
      [400, 403, 404].includes(error.statusCode ?? 0) &&
      !isBusy(error);
    return isFinal ? undefined : fail(error);
  }
}
