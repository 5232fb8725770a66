/** Tells which tests Mocha will run, for a table that starts its cases ahead of their tests. */
import Mocha from 'mocha';

let runner: Mocha.Runner | undefined;

export function noteRunner(current: Mocha.Runner): void {
  runner = current;
}

/** Whether `--grep`, `--fgrep` and `--invert` leave a test in. */
export function isSelected(test: Mocha.Test): boolean {
  const alone = new Mocha.Suite('');
  alone.tests.push(test);
  return runner?.grepTotal(alone) !== 0;
}
