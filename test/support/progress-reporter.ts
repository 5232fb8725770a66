import { relative } from 'node:path';
import Mocha from 'mocha';

/** Prints one line for each file and each failure, which `run-suite.ts` passes on, and then Mocha's summary. */
export default class Progress extends Mocha.reporters.Base {
  constructor(runner: Mocha.Runner, options?: Mocha.MochaOptions) {
    super(runner, options);
    const { suites } = runner.suite;
    const fresh = () => ({ passed: 0, mark: '✔', since: performance.now() });
    let current = fresh();
    runner.on('pass', () => (current.passed += 1));
    runner.on('fail', (test) => {
      current.mark = '✖';
      process.stdout.write(`✖ ${test.fullTitle()}\n`);
    });
    runner.on('suite end', (suite) => {
      if (suite !== suites.findLast(({ file }) => file === suite.file)) return;
      const { passed, mark, since } = current;
      const seconds = ((performance.now() - since) / 1_000).toFixed(1);
      process.stdout.write(
        `${mark} ${relative('.', suite.file ?? '')} (${passed} ok, ${seconds} s)\n`,
      );
      current = fresh();
    });
    runner.once('end', () => this.epilogue());
  }
}
