import { namedTests } from './named-tests.ts';
import { readReport } from './ran-tests.ts';

/** `npm test -- named FILE`: fails unless the report shows that every test in test/guarantees.md passed. */
export function checkNamedTests(report = process.env['TESTS_RAN_FILE']): void {
  if (report === undefined) throw new Error('Name the file that TESTS_RAN_FILE was set to.');
  const ran = readReport(report);
  const named = namedTests();
  const broken = named.filter(({ file, title }) => {
    const tests = ran.filter((test) => test.file === file && test.titles.includes(title));
    return tests.length === 0 || tests.some(({ passed }) => !passed);
  });
  for (const { file, title } of broken) {
    process.stderr.write(`This test of a guarantee did not run and pass: ${file} › ${title}\n`);
  }
  process.stdout.write(`${named.length - broken.length} passed, ${broken.length} failed\n`);
  if (broken.length > 0) process.exitCode = 1;
}
