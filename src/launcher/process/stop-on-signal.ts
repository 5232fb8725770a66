/**
 * Returns a signal that the first SIGINT, SIGTERM or SIGHUP aborts. Later ones must not cut the drain short, because
 * one ctrl-c often arrives twice: the terminal sends it to the whole group, and npm forwards it.
 */
export function stopOnSignal(say: (line: string) => void): AbortSignal {
  const controller = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      say(controller.signal.aborted ? 'Already stopping …' : `${signal}: stopping …`);
      controller.abort();
    });
  }
  // Writes fail after the terminal hangs up. The launcher must still stop its processes.
  process.stdout.on('error', () => undefined);
  process.stderr.on('error', () => undefined);
  return controller.signal;
}
