import type { ProcessName } from '../../src/launcher/stack-file.ts';
import type { RunningStack } from './stack.ts';
import { until } from './until.ts';

/**
 * Waits for a log entry that contains all the texts. An entry can come after the response or the status that it
 * reports, for example because the SDK buffers a workflow's entries.
 *
 * @returns every such entry so far.
 */
export async function untilLogged(
  stack: RunningStack,
  name: ProcessName,
  texts: readonly string[],
): Promise<Record<string, unknown>[]> {
  const lines = async (): Promise<string[]> =>
    (await stack.log(name))
      .split('\n')
      .filter((line) => texts.every((text) => line.includes(text)));
  await until(async () => (await lines()).length > 0);
  return (await lines()).map((line) => JSON.parse(line) as Record<string, unknown>);
}
