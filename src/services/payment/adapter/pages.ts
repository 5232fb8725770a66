import { setTimeout as sleep } from 'node:timers/promises';
import { unknownOutcome } from './provider-errors.ts';

/** The pause allows at most 10 pages a second. Stripe allows 25 calls per endpoint. */
const PAUSE_MS = 100;
const RETRIES = 6;

/** The pages of one of the provider's lists. A long listing survives a rate limit, instead of starting over. */
export async function* pagesOf<Page extends { readonly next?: string | undefined } | undefined>(
  read: (cursor?: string) => Promise<Page>,
  signal: AbortSignal,
): AsyncGenerator<Page> {
  let page: Page = await read().catch(unknownOutcome);
  yield page;
  while (page?.next !== undefined) {
    page = await readWithRetries(page.next);
    yield page;
  }

  async function readWithRetries(cursor: string): Promise<Page> {
    for (let retries = 0; ; retries += 1) {
      await sleep(PAUSE_MS * 2 ** retries, undefined, { signal });
      try {
        return await read(cursor);
      } catch (error) {
        if (retries === RETRIES) unknownOutcome(error);
      }
    }
  }
}
