import { runProcess } from '../../support/process.ts';

/** @throws Error that names the program and its package, if it is not on PATH. */
export async function requireProgram(name: string, condaPackage: string): Promise<void> {
  if ((await runProcess(name, ['--help'])).exitCode !== null) return;
  throw new Error(`${name} is not on PATH. Install it, such as conda-forge's ${condaPackage}.`);
}
