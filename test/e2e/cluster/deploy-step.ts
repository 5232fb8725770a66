import { ROOT } from '../../support/build.ts';
import { execute } from '../../support/process.ts';

export interface StepOptions {
  readonly args?: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

/**
 * Runs one of the deployment's commands, unmodified.
 *
 * @returns its standard output.
 * @throws Error with all its output, if it fails.
 */
export async function runStep(command: string, { args = [], env }: StepOptions): Promise<string> {
  return (await execute(command, args, { cwd: ROOT, env })).stdout;
}
