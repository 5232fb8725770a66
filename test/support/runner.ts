/** What the tests need of Mocha's runner. */
import Mocha from 'mocha';

let runner: Mocha.Runner | undefined;

export function noteRunner(current: Mocha.Runner): void {
  runner = current;
}

/** Whether `--grep`, `--fgrep` and `--invert` leave a test in. It is for a table that starts its cases ahead of their tests. */
export function isSelected(test: Mocha.Test): boolean {
  const alone = new Mocha.Suite('');
  alone.tests.push(test);
  return runner?.grepTotal(alone) !== 0;
}

/** Fails the running test or hook, which goes on. @throws the error before the first test and after the last. */
export function failRunning(error: Error): void {
  if (runner?.currentRunnable === undefined || runner.stats?.end !== undefined) throw error;
  runner.failures += 1;
  runner.emit('fail', runner.currentRunnable, error);
}

/** Fails the running test or hook, and prints the report. It skips the `after` hooks, which may wait for a workflow. */
export function failAndExit(error: Error): never {
  if (runner?.currentRunnable === undefined) throw error;
  runner.emit('fail', runner.currentRunnable, error);
  runner.emit('end');
  process.exit(1);
}
