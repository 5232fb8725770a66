import { relative } from 'node:path';
import Mocha from 'mocha';

const SLOW_FILE_SECONDS = 5;

/** Mocha's spec report, plus the time of each slow file, hooks included. */
export default class SpecWithFileTimes extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options?: Mocha.MochaOptions) {
    super(runner, options);
    const seconds = new Map<string, number>();
    let previous = performance.now();
    runner.on('suite end', ({ file }) => {
      const now = performance.now();
      if (file !== undefined) seconds.set(file, (seconds.get(file) ?? 0) + (now - previous) / 1000);
      previous = now;
    });
    runner.prependOnceListener('end', () => {
      const slow = [...seconds].filter(([, time]) => time >= SLOW_FILE_SECONDS);
      if (slow.length > 0) process.stdout.write('\n  Slow files:\n');
      for (const [file, time] of slow.sort(([, a], [, b]) => b - a)) {
        process.stdout.write(`${time.toFixed(0).padStart(7)} s  ${relative('.', file)}\n`);
      }
    });
  }
}
