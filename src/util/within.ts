/**
 * What is awaited, where it takes no longer than this. What takes longer goes on unheard.
 *
 * @throws Error what `late` makes, where it takes longer; or what was thrown in time.
 */
export async function within<T>(
  limitMs: number,
  awaited: Promise<T>,
  late = () => new Error(`no answer within ${limitMs} ms`),
): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const tooLate = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(late()), limitMs);
  });
  try {
    return await Promise.race([awaited, tooLate]);
  } finally {
    clearTimeout(timer);
  }
}
