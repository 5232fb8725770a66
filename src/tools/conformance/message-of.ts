/**
 * `fetch` hides what happened in the cause of its "fetch failed"; `assert` adds to a message, from its second line on,
 * what it has compared.
 */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause instanceof Error ? `: ${error.cause.message}` : '';
  return `${error.message.split('\n')[0]}${cause}`;
}
