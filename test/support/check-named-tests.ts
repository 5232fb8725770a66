/** `npm run test:named -- FILE`: fails unless the report shows that every test in test/guarantees.md passed. */
import { namedTests } from './named-tests.js';
import { readReport } from './ran-tests.js';

const [report = process.env['TESTS_RAN_FILE']] = process.argv.slice(2);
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
process.exit(broken.length === 0 ? 0 : 1);
